// Package volumes runs real nodes on file systems that arrive late, hang, or are read-only. Mounts need root.
//
//	go test ./test/volumes                          the program of this checkout
//	go test ./test/volumes -program /path/to/dapple another program, such as an earlier release
package volumes
