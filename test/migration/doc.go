// Package migration moves a catalogue from a real Rucio server into a Dapple while both are in use.
// scripts/check-rucio migration runs it.
package migration
