// Package service has what the commands need that run until they are stopped, such as serve and mover: an output that a
// stalled reader cannot block, and the flags of their login.
package service
