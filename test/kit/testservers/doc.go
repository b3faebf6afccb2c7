// Package testservers starts real storage servers from Debian's packages: XRootD, Apache, nginx and
// Swift. Only tests on Linux import it, and they must run in the namespaces that Isolate creates.
package testservers
