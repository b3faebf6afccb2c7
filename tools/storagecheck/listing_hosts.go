package storagecheck

import "fmt"

// listingHosts holds the first two hosts of the URLs in a listing file. The check cannot filter by host, because a
// listing may use another name of the storage than the RSE's protocols do.
type listingHosts struct{ first, second string }

func (h *listingHosts) add(host string) {
	switch {
	case h.first == "":
		h.first = host
	case h.second == "" && host != h.first:
		h.second = host
	}
}

// report calls warn if there are several hosts. name is that of the listing.
func (h *listingHosts) report(name string, warn func(string)) {
	if h.second != "" {
		warn(fmt.Sprintf("%s: the listing has several hosts, such as %.100q and %.100q, and a file at any of them counts as stored: "+
			"if the URLs say where the files are stored, remove the rows of other storages, or they can hide lost files", name, h.first, h.second))
	}
}
