package auth

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// attributeNames maps OIDs to OpenSSL's short names for the parts of a distinguished name. Releases up to 0.1.0
// knew only the entries before index firstLaterName, so identities that they stored spell the other parts as
// numeric OIDs.
var attributeNames = [...]struct {
	id   asn1.ObjectIdentifier
	name string
}{
	{asn1.ObjectIdentifier{2, 5, 4, 3}, "CN"},
	{asn1.ObjectIdentifier{2, 5, 4, 6}, "C"},
	{asn1.ObjectIdentifier{2, 5, 4, 7}, "L"},
	{asn1.ObjectIdentifier{2, 5, 4, 8}, "ST"},
	{asn1.ObjectIdentifier{2, 5, 4, 10}, "O"},
	{asn1.ObjectIdentifier{2, 5, 4, 11}, "OU"},
	{asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 25}, "DC"},
	{asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 1}, "UID"},
	{asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 1}, "emailAddress"},
	{asn1.ObjectIdentifier{2, 5, 4, 4}, "SN"},
	{asn1.ObjectIdentifier{2, 5, 4, 5}, "serialNumber"},
	{asn1.ObjectIdentifier{2, 5, 4, 9}, "street"},
	{asn1.ObjectIdentifier{2, 5, 4, 12}, "title"},
	{asn1.ObjectIdentifier{2, 5, 4, 17}, "postalCode"},
	{asn1.ObjectIdentifier{2, 5, 4, 42}, "GN"},
	{asn1.ObjectIdentifier{2, 5, 4, 43}, "initials"},
}

const firstLaterName = 9

// namePart is a part of a distinguished name, such as CN=x.
type namePart struct{ key, value string }

// nameParts returns the parts of a distinguished name. A part's key is a short name such as CN if its attribute is
// among the first shortNames entries of the table attributeNames, and otherwise the numeric OID.
func nameParts(name pkix.RDNSequence, shortNames int) []namePart {
	var all []namePart
	for _, set := range name {
		for _, a := range set {
			key := a.Type.String()
			for _, known := range attributeNames[:shortNames] {
				if known.id.Equal(a.Type) {
					key = known.name
				}
			}
			all = append(all, namePart{key, fmt.Sprint(a.Value)})
		}
	}
	return all
}

// ambiguousText matches text inside a value of a distinguished name that could be mistaken for the start of another
// part, such as /CN=, or for an escape sequence. A backslash that starts no escape, as in the Windows account name
// DOMAIN\adam, does not match.
var ambiguousText = regexp.MustCompile(`[/,+;][ ]*[A-Za-z0-9.]+=|\\x?[C-F][0-9A-F]\\x?[89AB][0-9A-F]|\\[,+"<>;]`)

// isUnambiguous reports whether the string form of a distinguished name is unambiguous. One with the CN
// "x/CN=joe" is not.
func isUnambiguous(parts []namePart) bool {
	return !slices.ContainsFunc(parts, func(p namePart) bool { return ambiguousText.MatchString(p.value) })
}

// subjectNames returns all spellings under which the catalogue may store a certificate's subject. It returns none if
// the subject is ambiguous as a string, because it could then impersonate another subject.
func subjectNames(name pkix.RDNSequence) []string {
	all := nameParts(name, len(attributeNames))
	if !isUnambiguous(all) {
		return nil
	}
	return removeDuplicates(append(spellName(all), spellName(nameParts(name, firstLaterName))...))
}

// spellName returns the spellings under which the catalogue may store a distinguished name: the grid form
// /C=CH/CN=x, and the RFC 4514 form CN=x,C=CH. It also returns both with OpenSSL's escapes, because Rucio stores
// names as its reverse proxy sends them: é is \xC3\xA9 in the first form, and \C3\A9 in the second.
func spellName(all []namePart) []string {
	write := func(before, between string, escape func(string) string) string {
		texts := make([]string, len(all))
		for i, p := range all {
			texts[i] = p.key + "=" + escape(p.value)
		}
		if before == "" {
			slices.Reverse(texts)
		}
		return before + strings.Join(texts, between)
	}
	asItIs := func(value string) string { return value }
	return removeDuplicates([]string{
		write("/", "/", asItIs),
		write("", ",", asItIs),
		write("/", "/", func(value string) string { return escapeBytes(value, `\x`) }),
		write("", ",", func(value string) string { return escapeBytes(escapeSpecials(value), `\`) }),
		write("", ",", escapeSpecials),
	})
}

// escapeBytes replaces each byte outside printable ASCII with the prefix mark and two hexadecimal digits.
func escapeBytes(value, mark string) string {
	var b strings.Builder
	for i := range len(value) {
		if c := value[i]; c < ' ' || c > '~' {
			fmt.Fprintf(&b, "%s%02X", mark, c)
			continue
		}
		b.WriteByte(value[i])
	}
	return b.String()
}

// specialEscaper escapes the characters that RFC 4514 always escapes.
var specialEscaper = strings.NewReplacer(`,`, `\,`, `+`, `\+`, `"`, `\"`, `\`, `\\`, `<`, `\<`, `>`, `\>`, `;`, `\;`)

func escapeSpecials(value string) string {
	value = specialEscaper.Replace(value)
	if strings.HasSuffix(value, " ") {
		value = value[:len(value)-1] + `\ `
	}
	if strings.HasPrefix(value, "#") || strings.HasPrefix(value, " ") {
		value = `\` + value
	}
	return value
}

// gridProxyPart matches the CN that a grid proxy certificate adds to its owner's name, in grid or RFC 4514 form.
var gridProxyPart = regexp.MustCompile(`^/.*(/CN=(?:limited proxy|proxy|[0-9]+))$|^(CN=(?:limited proxy|proxy|[0-9]+), *)[^,]`)

// maxGridProxies is the maximum depth of a chain of grid proxies.
const maxGridProxies = 16

// distinguishedNames returns the spellings of a certificate subject that a reverse proxy has sent. If the subject
// belongs to a grid proxy certificate, the spellings of its owner's name come first, as in Rucio.
func distinguishedNames(name string) []string {
	var all []string
	for range maxGridProxies {
		all = append([]string{name}, all...)
		if parts, ok := parseName(name); ok && isUnambiguous(parts) {
			all = append(spellName(parts), all...)
		}
		found := gridProxyPart.FindStringSubmatch(name)
		if found == nil {
			break
		}
		name = strings.TrimPrefix(strings.TrimSuffix(name, found[1]), found[2])
	}
	return removeDuplicates(all)
}

// partStart matches the start of a part, such as /CN=, in the grid form of a distinguished name.
var partStart = regexp.MustCompile(`/[A-Za-z0-9.]+=`)

// parseName parses a distinguished name in grid or RFC 4514 form, with OpenSSL's escapes. It returns false
// if the name is malformed or ambiguous.
func parseName(name string) (all []namePart, ok bool) {
	var texts []string
	if strings.HasPrefix(name, "/") {
		starts := partStart.FindAllStringIndex(name, -1)
		// Refuse text before the first /KEY= part: dropping that text would yield a different name.
		if len(starts) > 0 && starts[0][0] > 0 {
			return nil, false
		}
		for i, at := range starts {
			end := len(name)
			if i+1 < len(starts) {
				end = starts[i+1][0]
			}
			texts = append(texts, unescapeValue(name[at[0]+1:end], `\x`))
		}
	} else {
		for _, text := range splitEscaped(name) {
			text = unescapeValue(text, `\`)
			// A piece without "=" follows an unescaped comma inside a value, so it continues the previous part.
			if !strings.Contains(text, "=") && len(texts) > 0 {
				texts[len(texts)-1] += "," + text
				continue
			}
			texts = append(texts, strings.TrimLeft(text, " "))
		}
		slices.Reverse(texts)
	}
	for _, text := range texts {
		key, value, found := strings.Cut(text, "=")
		if !found || !utf8.ValidString(value) {
			return nil, false
		}
		all = append(all, namePart{key, value})
	}
	return all, len(all) > 0
}

// splitEscaped splits a text at its commas, except for those after a backslash.
func splitEscaped(text string) (all []string) {
	begin := 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case ',':
			all, begin = append(all, text[begin:i]), i+1
		}
	}
	return append(all, text[begin:])
}

// unescapeValue decodes each mark followed by two hexadecimal digits to a byte. If mark is a backslash, it also
// unescapes any other character.
func unescapeValue(text, mark string) string {
	var b strings.Builder
	for {
		before, after, found := strings.Cut(text, mark)
		b.WriteString(before)
		if !found {
			return b.String()
		}
		if decoded, err := hex.DecodeString(after[:min(2, len(after))]); err == nil && len(decoded) == 1 {
			b.Write(decoded)
			text = after[2:]
			continue
		}
		if mark != `\` {
			b.WriteString(mark)
		} else if after != "" {
			b.WriteByte(after[0])
			after = after[1:]
		}
		text = after
	}
}

// removeDuplicates returns a list without duplicates, in its original order.
func removeDuplicates(all []string) []string {
	var kept []string
	for _, text := range all {
		if !slices.Contains(kept, text) {
			kept = append(kept, text)
		}
	}
	return kept
}
