// Package diskspace returns the unit in which file systems report their space.
package diskspace
