// Package inode reads the attributes of a file that each operating system reports in its own way.
package inode
