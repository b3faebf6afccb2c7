package rucio

import (
	"bytes"
	"encoding/xml"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/query"
)

// The start and the end of a metalink document (RFC 5854).
const (
	MetalinkHead = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<metalink xmlns=\"urn:ietf:params:xml:ns:metalink\">\n"
	MetalinkTail = "</metalink>\n"
)

// MetalinkEncoder writes files with their replicas as elements of a metalink document.
type MetalinkEncoder struct {
	// brief omits the XML attributes domain and client_extract from each URL element.
	brief bool
	glfn  string
	limit int
}

// NewMetalinkEncoder returns an encoder that writes at most limit URLs per file, or all for -1. glfn is the
// first path segment of each file's global name. brief omits the attributes domain and client_extract.
func NewMetalinkEncoder(glfn string, brief bool, limit int) *MetalinkEncoder {
	return &MetalinkEncoder{glfn: glfn, brief: brief, limit: limit}
}

// AppendFile appends the metalink <file> XML element that describes a file and its replicas.
func (e *MetalinkEncoder) AppendFile(b []byte, f *query.ListedFile) []byte {
	b = appendXML(append(b, ` <file name="`...), f.Name)
	b = append(b, "\">\n"...)
	if len(f.Parents) > 0 {
		b = append(b, "  <parents>\n"...)
		for _, parent := range f.Parents {
			b = appendXML(append(b, "   <did>"...), parent.String())
			b = append(b, "</did>\n"...)
		}
		b = append(b, "  </parents>\n"...)
	}
	b = appendXML(append(b, "  <identity>"...), f.Scope)
	b = appendXML(append(b, ':'), f.Name)
	b = append(b, "</identity>\n"...)
	b = appendHash(b, "adler32", f.Adler32)
	b = appendHash(b, "md5", f.MD5)
	b = appendHash(b, "sha-256", f.SHA256) // the name in the registry that RFC 5854 refers to
	b = strconv.AppendUint(append(b, "  <size>"...), f.Bytes, 10)
	b = append(append(b, "</size>\n  <glfn name=\"/"...), e.glfn...)
	b = appendXML(append(b, "/rucio/"...), f.Scope)
	b = appendXML(append(b, ':'), f.Name)
	b = append(b, "\"></glfn>\n"...)
	pfns := limitPFNs(f.PFNs, e.limit)
	for i := range pfns {
		b = e.appendURL(b, &pfns[i], i+1)
	}
	return append(b, " </file>\n"...)
}

func appendHash(b []byte, kind, value string) []byte {
	if value == "" {
		return b
	}
	b = append(append(b, `  <hash type="`...), kind...)
	b = appendXML(append(b, `">`...), value)
	return append(b, "</hash>\n"...)
}

func (e *MetalinkEncoder) appendURL(b []byte, p *query.ListedPFN, priority int) []byte {
	b = appendXML(append(b, `  <url location="`...), p.RSE.Name)
	if !e.brief {
		b = append(append(b, `" domain="`...), p.Domain...)
	}
	b = strconv.AppendInt(append(b, `" priority="`...), int64(priority), 10)
	if !e.brief {
		b = strconv.AppendBool(append(b, `" client_extract="`...), p.ClientExtract)
	}
	b = appendXML(append(b, `">`...), p.PFN)
	return append(b, "</url>\n"...)
}

// appendXML appends text for an element or an attribute. Characters that XML cannot represent become U+FFFD.
func appendXML(b []byte, text string) []byte {
	if !strings.ContainsFunc(text, mayNeedEscape) { // spares most texts two allocations
		return append(b, text...)
	}

	buffer := bytes.NewBuffer(b)
	_ = xml.EscapeText(buffer, []byte(text)) // a buffer accepts every write
	return buffer.Bytes()
}

func mayNeedEscape(r rune) bool {
	return r < ' ' || r > '~' || r == '&' || r == '<' || r == '>' || r == '"' || r == '\''
}
