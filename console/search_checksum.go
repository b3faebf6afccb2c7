package console

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
)

// withChecksum adds the search for a checksum below a folder to the searches by name, if the text can be one. Eight
// digits are more often a part of a name, such as a date, so the search for an Adler-32 comes last.
func withChecksum(byName []url.Values, text, folder string) []url.Values {
	sum := strings.ToLower(text)
	if strings.Trim(sum, "0123456789abcdef") != "" {
		return byName
	}
	switch len(sum) {
	case 8:
		return append(byName, url.Values{"adler32": {sum}, "name": {folder + "*"}})
	case 32:
		return slices.Insert(byName, 0, url.Values{"md5": {sum}, "prefix": {folder}})
	case 64:
		return slices.Insert(byName, 0, url.Values{"sha256": {sum}, "prefix": {folder}})
	}
	return byName
}

// usesFileList reports whether a search is a request to GET /files, instead of to the search for DIDs.
func usesFileList(wanted url.Values) bool { return wanted.Has("prefix") }

func isChecksumSearch(wanted url.Values) bool {
	return wanted.Has("md5") || wanted.Has("sha256") || wanted.Has("adler32")
}

// searchRequest returns the request that searches a scope for DIDs of a kind, unless the search has its own type.
func searchRequest(scope, kind string, wanted url.Values) (path string, query url.Values) {
	query = maps.Clone(wanted)
	if usesFileList(wanted) {
		return apiPath("files", scope), query
	}
	query.Set("type", cmp.Or(wanted.Get("type"), kind))
	query.Set("long", "current")
	return apiPath("dids", scope, "dids", "search"), query
}

// searchCommand returns the shell command for a search.
func searchCommand(scope string, wanted url.Values) string {
	switch {
	case wanted.Has("where"):
		return dappleCommand("ls", scope+":"+wanted.Get("prefix"), "--recursive", "--where", wanted.Get("where"))
	case wanted.Has("md5"):
		return dappleCommand("ls", scope+":"+wanted.Get("prefix"), "--recursive", "--md5", wanted.Get("md5"))
	case wanted.Has("sha256"):
		return dappleCommand("ls", scope+":"+wanted.Get("prefix"), "--recursive", "--sha256", wanted.Get("sha256"))
	case wanted.Has("adler32"):
		return dappleCommand("did", "list", scope+":"+wanted.Get("name"), "--type", "file", "--where", "adler32="+wanted.Get("adler32"))
	}
	return dappleCommand("did", "list", scope+":"+wanted.Get("name"))
}
