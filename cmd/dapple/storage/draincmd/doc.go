// Package draincmd has the command dapple rse drain, which moves the rules off an RSE and names what is left there.
package draincmd
