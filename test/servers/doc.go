// Package servers runs a real node, the mover, put and get against real storage servers: XRootD alone and
// as a redirector with two data servers, Apache, nginx and Swift. The checks read the servers' disks.
//
// The tests need root and run only on request, in a network that has nothing but loopback:
//
//	DAPPLE_SERVERS=1 go test -count=1 -v ./test/servers
//
// With DAPPLE_LONG=1, put --replace is both killed and overtaken at each request, as an application and as a team.
// A test whose server is not installed says SKIP and names the Debian packages.
// DAPPLE_SERVERS_PROGRAM names another dapple to test than the one of this tree.
package servers
