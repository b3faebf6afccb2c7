package addressbook

import "strings"

// Placeholder returns a spelling of an address that is not taken: the same, with zeros before the port.
// Raft compares addresses as text, so a placeholder frees the address for another member. Every version
// can still dial it and check a certificate against its host, so a member loses nothing by getting one.
func Placeholder(address string, taken func(string) bool) string {
	port := strings.LastIndexByte(address, ':') + 1
	for taken(address) {
		address = address[:port] + "0" + address[port:]
	}
	return address
}

// Plain returns the address that a placeholder stands for. It returns any other address unchanged.
func Plain(address string) string {
	port := strings.LastIndexByte(address, ':') + 1
	digits := strings.TrimLeft(address[port:], "0")
	if digits == "" || len(digits) == len(address[port:]) {
		return address
	}
	return address[:port] + digits
}
