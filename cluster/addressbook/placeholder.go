package addressbook

import "strings"

// Placeholder returns an equivalent spelling of an address for which taken is false, by adding zeros before the
// port (host:07080). Raft compares addresses as text, so giving a member a placeholder frees its address for
// another member. Every version can still dial the placeholder and check a certificate against its host.
func Placeholder(address string, taken func(string) bool) string {
	port := strings.LastIndexByte(address, ':') + 1
	for taken(address) {
		address = address[:port] + "0" + address[port:]
	}
	return address
}

// Plain removes leading zeros from the port of an address: host:07080 becomes host:7080. It undoes the function
// Placeholder, which adds such zeros because Raft compares addresses as text, and refuses two members with the same
// address.
func Plain(address string) string {
	port := strings.LastIndexByte(address, ':') + 1
	digits := strings.TrimLeft(address[port:], "0")
	if digits == "" || len(digits) == len(address[port:]) {
		return address
	}
	return address[:port] + digits
}
