package names

import (
	"encoding/hex"
	"path"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
)

// SettingPathTraversal is the name of the cluster setting that allows the segments "." and ".." in
// new names, paths and prefixes.
const SettingPathTraversal = "allow-path-traversal"

// CheckPathTraversal returns CodeInvalidValue unless value is "true" or "false".
func CheckPathTraversal(_, value string) error {
	if value != "true" && value != "false" {
		return command.Errorf(command.CodeInvalidValue, "'%.64s' must be true or false", value)
	}
	return nil
}

// CheckSegments returns CodeInvalidPath for a text with the segment "." or "..", which could escape its directory
// on the storage. It checks nothing below feature level 8, or if the cluster setting allow-path-traversal allows
// such segments. what is the field's name in the error message.
func (s *Schema) CheckSegments(what, text string) error {
	if !s.strictPaths || !leavesDirectory(text) {
		return nil
	}
	return command.Errorf(command.CodeInvalidPath, "%s '%.256s' has the segment '.' or '..', which leads to another directory at the storage; "+
		"root may allow it with the setting %s", what, text, SettingPathTraversal)
}

// leavesDirectory reports whether a path has a segment "." or "..", also percent-encoded, because servers
// may decode it.
func leavesDirectory(path string) bool {
	if strings.IndexByte(path, '.') < 0 && strings.IndexByte(path, '%') < 0 {
		return false
	}
	for i := 0; i < 3 && strings.IndexByte(path, '%') >= 0; i++ { // some servers decode more than once
		path = decodedDots.Replace(path)
	}
	for start := 0; start <= len(path); {
		end := strings.IndexByte(path[start:], '/')
		if end < 0 {
			end = len(path) - start
		}
		if segment := path[start : start+end]; segment == "." || segment == ".." {
			return true
		}
		start += end + 1
	}
	return false
}

var decodedDots = strings.NewReplacer("%2e", ".", "%2E", ".", "%2f", "/", "%2F", "/", "%25", "%")

// PlainPath returns a canonical form that is equal for all paths which a storage may treat as the same file. It
// decodes percent codes repeatedly, except those of control characters. It removes empty segments, and resolves
// "." and ".." unless they lead out of the RSE's directory. The result begins with a slash.
func PlainPath(name string) string {
	if strings.HasPrefix(name, "/") && !strings.HasSuffix(name, "/") && !strings.Contains(name, "%") && !strings.Contains(name, "//") &&
		!strings.Contains(name, "/.") {
		return name
	}
	plain := make([]byte, 0, len(name))
	for i := range len(name) {
		plain = append(plain, name[i])
		for { // repeat, because decoding can produce a new percent code
			before := len(plain) - len("%00")
			if before < 0 || plain[before] != '%' {
				break
			}
			var code [1]byte
			if _, err := hex.Decode(code[:], plain[before+1:]); err != nil || code[0] < ' ' || code[0] == 0x7f {
				break
			}
			plain = append(plain[:before], code[0])
		}
	}
	if name = path.Clean(strings.TrimLeft(string(plain), "/")); name == "." {
		return "/"
	}
	return "/" + name
}
