// Package hosts installs the built Debian package on three hosts whose PID 1 is a real systemd, and follows the manual there.
// The tests need root on Debian, and run only with DAPPLE_SYSTEMD=1, as in the group release of .ci/run.
package hosts
