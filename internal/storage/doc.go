// Package storage reaches files where they are kept: in folders of this host, on WebDAV servers, and in
// buckets of object stores that speak S3. It knows which answers of a storage can be believed, and which
// servers may see the token.
//
// There are three views, one for each kind of user:
//
//   - Place keeps backups under their names (backup_place.go)
//   - Tree lists the files of an RSE and asks for them by name, for storage checks (tree.go)
//   - Replica is one file that a PFN names, for movers (replica.go). Stored adds Stat and Rename,
//     and resume.go continues downloads and uploads that were interrupted
//
// Files for one kind of storage begin with folder, web or bucket. third_party.go copies between two servers, and
// same_file.go finds out whether two replicas are one file. A new kind needs a case there, and in replica.go, tree.go
// and space.go.
//
// In a PFN, the host of s3:// is the server. For a Place and a Tree, it is the bucket.
package storage
