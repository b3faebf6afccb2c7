package server

import "strings"

// repairQuery escapes semicolons and stray percent signs in a raw query, so that they stand for themselves, as
// in Rucio. Otherwise net/url would drop the whole parameter, and a search would lose a filter.
func repairQuery(raw string) string {
	if !strings.ContainsAny(raw, "%;") {
		return raw
	}
	var b strings.Builder
	for i := range len(raw) {
		switch c := raw[i]; {
		case c == ';':
			b.WriteString("%3B")
		case c == '%' && !beginsEscape(raw[i:]):
			b.WriteString("%25")
		default:
			b.WriteByte(c)
		}
	}
	return b.String()
}

func beginsEscape(s string) bool { return len(s) > 2 && isHexDigit(s[1]) && isHexDigit(s[2]) }

func isHexDigit(c byte) bool {
	return c >= '0' && c <= '9' || c >= 'a' && c <= 'f' || c >= 'A' && c <= 'F'
}
