package teststorage

import (
	"io"
	"net/http"
)

// XRootD does not escape names in listings. With checksums, it computes them on demand.
func XRootD() Kind { return Kind{PlainNames: true, Digest: Wanted, Deleted: http.StatusOK} }

// XRootDWithoutChecksums refuses HEAD with Want-Digest.
func XRootDWithoutChecksums() Kind {
	return Kind{PlainNames: true, Digest: Refused, Deleted: http.StatusOK}
}

// DCache lists a folder that it cannot list as empty.
func DCache(unreadable ...string) Kind {
	return Kind{Digest: Wanted, Deleted: http.StatusNoContent, Unreadable: unreadable}
}

// StoRM tells checksums with each file.
func StoRM() Kind { return Kind{Digest: Always, Deleted: http.StatusNoContent} }

// OldStoRM is storm-webdav before 1.4.2: checksums lack their leading zeros.
func OldStoRM() Kind {
	return Kind{Digest: Always, ShortDigest: true, Deleted: http.StatusNoContent}
}

// EOS tells the checksum if exactly one kind is wanted.
func EOS() Kind { return Kind{Digest: Wanted, Deleted: http.StatusNoContent} }

// Apache knows no checksums. With AddEncoding, it says of packed files that they were packed on the way.
func Apache() Kind { return Kind{Packed: true, Deleted: http.StatusNoContent} }

// Redirector is the door of an XRootD cluster: another server has the files.
func Redirector(to *Server) Kind { return Kind{PlainNames: true, Redirect: to} }

// Status answers requests with a status, all for no method.
func Status(status int, methods ...string) func(http.ResponseWriter, *http.Request) bool {
	return answer(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }, methods)
}

// Login sends requests to the page of a login, which exists.
func Login(methods ...string) func(http.ResponseWriter, *http.Request) bool {
	return answer(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/login" {
			http.Redirect(w, r, "/login", http.StatusFound)
		}
	}, append(methods, http.MethodGet))
}

// Page answers requests with a page instead of the file, at the same address.
func Page(methods ...string) func(http.ResponseWriter, *http.Request) bool {
	return answer(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "<html>Log in</html>") }, methods)
}

// Loop redirects requests to themselves.
func Loop(methods ...string) func(http.ResponseWriter, *http.Request) bool {
	return answer(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, r.URL.EscapedPath(), http.StatusTemporaryRedirect)
	}, methods)
}

// Silence closes the connection without an answer.
func Silence(methods ...string) func(http.ResponseWriter, *http.Request) bool {
	return answer(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, methods)
}

// answer answers requests with one of the methods, all for none.
func answer(do http.HandlerFunc, methods []string) func(http.ResponseWriter, *http.Request) bool {
	return func(w http.ResponseWriter, r *http.Request) bool {
		for _, method := range methods {
			if r.Method == method {
				do(w, r)
				return true
			}
		}
		if len(methods) == 0 {
			do(w, r)
		}
		return len(methods) == 0
	}
}
