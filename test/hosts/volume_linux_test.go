package hosts

import (
	"fmt"
	"strings"
)

// attachUnit stands in for the login to an iSCSI target, or the passphrase of a disk. It is done once /run/attached exists.
const attachUnit = `[Unit]
DefaultDependencies=no

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'until [ -e /run/attached ]; do sleep 0.2; done'
`

// volumeFiles is the folder that a host's volume consists of. A bind mount stands in for a device.
const volumeFiles = "/volume"

// addVolume mounts an empty volume, with the options in the manual's line for /etc/fstab.
// After each boot, the volume is late until attachVolume.
func (h *host) addVolume(mountPoint string) {
	_, line, _ := strings.Cut(manualFile(h.t, "install.md", "/etc/fstab"), "\n")
	options := strings.Fields(line)[3]

	h.appendTo("/etc/systemd/system/attach.service", attachUnit)
	h.appendTo("/etc/fstab", fmt.Sprintf("%s %s none bind,x-systemd.requires=attach.service,%s\n", volumeFiles, mountPoint, options))
	h.run("mkdir " + volumeFiles + "; systemctl daemon-reload; systemctl start --no-block attach")
	h.attachVolume()
	h.run("systemctl start attach; mount --mkdir " + mountPoint)
}

// addDataVolume puts the packaged data folder on a volume.
func (h *host) addDataVolume() {
	h.addVolume(dataFolder)
	h.run(manualCommand(h.t, "install.md", "chown dapple:"))
}

func (h *host) attachVolume() { h.run("touch /run/attached") }

// requireWaitsForVolume checks that a booted host has not tried to start its node, and will start it later.
func (h *host) requireWaitsForVolume() {
	h.t.Helper()
	h.run(`systemctl list-jobs | grep 'dapple.service *start *waiting' || { systemctl status dapple; false; }`)
}
