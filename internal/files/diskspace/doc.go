// Package diskspace tells in what file systems count their space.
package diskspace
