// Package undocmd has the command dapple did restore, which brings back deleted collections, and their files from the trash.
package undocmd
