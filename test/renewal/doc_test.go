// Package renewal replaces the files of a certificate under real processes: a node, a mover, 'dapple notify' and
// 'dapple shadow'. It checks which certificate their peers then see, and what the node reports of it.
package renewal
