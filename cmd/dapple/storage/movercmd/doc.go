// Package movercmd has the command dapple mover, and dapple check, which a mover also runs on a schedule.
package movercmd
