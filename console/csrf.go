package console

import (
	"fmt"
	"net/http"
)

// withCSRFCheck guards against cross-site request forgery (CSRF). It refuses forms that a browser submits from
// another origin, as the header Sec-Fetch-Site or Origin shows.
func withCSRFCheck(next http.Handler) http.Handler {
	protection := http.NewCrossOriginProtection()
	protection.SetDenyHandler(http.HandlerFunc(refuseOrigin))
	return protection.Handler(next)
}

// refuseOrigin responds with 403 to a cross-site form. If a proxy does not forward the browser's Host
// header, the console's own forms look cross-site too.
func refuseOrigin(w http.ResponseWriter, r *http.Request) {
	http.Error(w, fmt.Sprintf("Nothing was done: the form comes from %q, and this request is for %q.\n"+
		"If both are the same site, the proxy before this node must pass on the browser's Host header, in nginx with \"proxy_set_header Host $http_host\".",
		r.Header.Get("Origin"), r.Host), http.StatusForbidden)
}
