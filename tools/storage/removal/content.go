package removal

import "github.com/dapple-catalogue/dapple/client"

// Content identifies the content of a file by the checksums that the catalogue has. Any of them may be empty.
type Content struct{ Adler32, MD5, SHA256 string }

// ContentOf returns the content of a listed file.
func ContentOf(f *client.Replicas) Content { return Content{f.Adler32, f.MD5, f.SHA256} }

// TrashedContentOf returns the content that the restore of an entry would register. It is zero if that is unknown.
func TrashedContentOf(e *client.TrashEntry) Content {
	if !e.Replica {
		return Content{}
	}
	return Content{e.Adler32, e.MD5, e.SHA256}
}

// DiffersFrom reports whether a checksum shows that two contents differ.
func (c Content) DiffersFrom(other Content) bool {
	differ := func(a, b string) bool { return a != "" && b != "" && a != b }
	return differ(c.Adler32, other.Adler32) || differ(c.MD5, other.MD5) || differ(c.SHA256, other.SHA256)
}

// Equals reports whether two contents share a checksum, and differ in none.
func (c Content) Equals(other Content) bool {
	agree := func(a, b string) bool { return a != "" && a == b }
	shares := agree(c.Adler32, other.Adler32) || agree(c.MD5, other.MD5) || agree(c.SHA256, other.SHA256)
	return shares && !c.DiffersFrom(other)
}

// HasPresentContent reports whether an entry has a good copy of the content that the withdrawn file f has now. The trash
// holds no entry from before the withdrawal, or from below feature level 18, but the file may need such an entry too.
func HasPresentContent(e *client.TrashEntry, f *client.Replicas) bool {
	if !e.Replica || e.Cause == "bad" || TrashedContentOf(e).DiffersFrom(ContentOf(f)) {
		return false
	}

	isEarlier := e.EarlierContent || e.SupersededBy != "" || e.Bytes != f.Bytes
	return e.Withdrawn || !isEarlier
}
