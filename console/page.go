package console

import (
	"bytes"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/dapple-catalogue/dapple/console/form"
)

// page is one request of a browser and what its answer is made of. Templates read the exported
// fields.
type page struct {
	console *Console
	w       http.ResponseWriter
	r       *http.Request
	token   string // "" without a login

	// Title and Section head the page; Section is the entry of the menu that it belongs to.
	Title, Section string
	// Account is the logged-in account; "" without a login. Admin is set for root and admins.
	Account string
	Admin   bool
	// Calls are the requests to the API behind the page. Command does the same in a shell, and Also has the commands for
	// parts of the page.
	Calls   []call
	Command string
	Also    []string
	// Notice says what the last action did, nil for nothing.
	Notice *notice
	// Wrong says what is wrong with the filter or the login that was sent, nil for nothing.
	Wrong *form.Problem
	// Unsent is a form that came without a login, to be sent again after it.
	Unsent url.Values
	Data   any
}

// handler answers a request. Its error becomes the answer.
type handler func(p *page) error

// errNoPage answers addresses that the console does not have.
var errNoPage = &apiError{Status: http.StatusNotFound, Message: "the console has no such page"}

// open returns a handler that needs no login.
func (c *Console) open(h handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		p := &page{console: c, w: w, r: r}
		if err := h(p); err != nil {
			p.fail(err)
		}
	}
}

// closed returns a handler for those who are logged in.
func (c *Console) closed(h handler) http.HandlerFunc {
	return c.open(func(p *page) error {
		cookie, err := p.r.Cookie(tokenCookie)
		if err != nil {
			return p.needLogin()
		}
		p.token = cookie.Value
		switch err := p.identify(); {
		case statusOf(err) == http.StatusUnauthorized:
			return p.needLogin()
		case err != nil:
			return err
		}
		if err := p.awaitBody(); err != nil {
			return err
		}
		free, err := p.takeSlot()
		if err != nil {
			return err
		}
		defer free()
		p.renewLogin()
		return h(p)
	})
}

// identify finds out who is logged in.
func (p *page) identify() error {
	got, err := p.send(call{Method: http.MethodGet, Path: "/accounts/whoami"}, nil)
	if err != nil {
		return err
	}
	var who struct{ Account string }
	if err := decode(got, &who); err != nil {
		return err
	}
	p.Account, p.Admin = who.Account, who.Account == "root"
	if p.Admin {
		return nil
	}
	if got, err = p.send(call{Method: http.MethodGet, Path: apiPath("accounts", who.Account, "attr")}, nil); err != nil {
		return err
	}
	var attributes []struct {
		Key   string
		Value any
	}
	if err := decode(got, &attributes); err != nil {
		return err
	}
	for _, a := range attributes {
		p.Admin = p.Admin || a.Key == "admin" && a.Value == true
	}
	return nil
}

// render answers with a page.
func (p *page) render(name string, data any) error { return p.renderAs(http.StatusOK, name, data) }

// renderUnless answers with a page if there is no error.
func (p *page) renderUnless(err error, name string, data any) error {
	if err != nil {
		return err
	}
	return p.render(name, data)
}

func (p *page) renderAs(status int, name string, data any) error {
	p.Data = data
	template, part := p.console.pages[name], "layout"
	if strings.HasSuffix(name, ".part") {
		part = "content"
	} else {
		p.Notice = p.takeNotice()
	}
	var b bytes.Buffer // an error must not leave half a page
	if err := template.ExecuteTemplate(&b, part, p); err != nil {
		return err
	}
	p.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	p.w.WriteHeader(status)
	_, _ = b.WriteTo(p.w)
	return nil
}

// Node names the node that answers.
func (p *page) Node() string { return p.console.Node }

// Version is that of the node.
func (p *page) Version() string { return p.console.Version }

// Origin is the base URL by which the browser reaches the node.
func (p *page) Origin() string {
	scheme := "http"
	if p.r.TLS != nil || p.r.Header.Get("X-Forwarded-Proto") == "https" {
		scheme = "https"
	}
	return scheme + "://" + p.r.Host
}

// Here is the address of the page.
func (p *page) Here() string { return p.r.URL.RequestURI() }

// LoginLine returns the command that keeps a token for the other lines with curl.
func (p *page) LoginLine() string {
	return fmt.Sprintf("TOKEN=$(curl -s -o /dev/null -D - -H %s -H 'X-Rucio-Username: USER' -H 'X-Rucio-Password: PASSWORD' %s | tr -d '\\r' | grep -i '^x-rucio-auth-token:' | cut -d ' ' -f 2)",
		quote(headerAccount+": "+p.Account), quote(p.Origin()+"/auth/userpass"))
}

// May reports whether the account may apply an action, which has the name that permissions call it.
func (p *page) May(action string) bool {
	got, err := p.send(call{Method: http.MethodGet, Path: apiPath("accounts", p.Account, "permissions", action)}, nil)
	var answer struct{ Allowed bool }
	return err == nil && decode(got, &answer) == nil && answer.Allowed
}

// Query returns a parameter of the page's address.
func (p *page) Query(name string) string { return p.r.URL.Query().Get(name) }

// Headers that the console shares with static/parts.js.
const (
	headerPage     = "X-Dapple-Page"     // the address of the page whose script sends the request
	headerRedirect = "X-Dapple-Redirect" // the page that the script must open
)

// fromScript reports whether a script requests a part of a page that is already open.
func (p *page) fromScript() bool { return p.r.Header.Get(headerPage) != "" }

// redirect sends the browser to another page, also where a script has asked.
func (p *page) redirect(to string) error {
	if p.fromScript() {
		p.w.Header().Set(headerRedirect, to)
		p.w.WriteHeader(http.StatusNoContent)
		return nil
	}
	http.Redirect(p.w, p.r, to, http.StatusSeeOther)
	return nil
}

// nothing leaves the page of a script that has asked as it is.
func (p *page) nothing() error {
	p.w.WriteHeader(http.StatusNoContent)
	return nil
}

// needLogin shows the login, and afterwards the page that was asked for. A form that is being filled in stays.
func (p *page) needLogin() error {
	if p.r.Method != http.MethodGet {
		if err := p.readForm(); err != nil {
			return err
		}
		p.Unsent = p.r.PostForm
		p.Unsent.Del("password") // no page has it; the form asks again
		return &apiError{Status: http.StatusUnauthorized, Message: "nothing was done, because your login has ended: log in, and send the form again"}
	}
	back := url.Values{}
	if !p.fromScript() {
		back.Set("next", p.r.URL.RequestURI())
	} else if current, err := url.Parse(p.r.Header.Get(headerPage)); err == nil {
		if strings.HasPrefix(current.Path, Root+"actions/") {
			return p.nothing()
		}
		back.Set("next", current.RequestURI())
	}
	return p.redirect(Root + "login?" + back.Encode())
}

// fail answers with an error.
func (p *page) fail(err error) {
	status := statusOf(err)
	p.Title, p.Section = http.StatusText(status), ""
	if p.renderAs(status, "error", err.Error()) != nil {
		http.Error(p.w, err.Error(), status)
	}
}
