// Package transfercmd has the commands on the copies that movers make: their distances, limits and shares, the copies
// that wait, their history, and the reports on them.
package transfercmd
