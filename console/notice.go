package console

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"time"
)

// notice says at the top of a page what the last action of the user did.
type notice struct {
	Text, More string
	// Path leads to what the action made or changed, "" for nowhere.
	Path, Link string
	// Partial is set if a part of the action has failed.
	Partial bool
}

// noticeCookie holds a notice until the next page.
const noticeCookie = "dapple-notice"

// noticeTime is the maximum time that a notice waits for the next page.
const noticeTime = time.Minute

// leaveNotice shows a notice on the next page.
func (p *page) leaveNotice(n notice) {
	text, err := json.Marshal(n)
	if err != nil || len(text) > 2500 { // a cookie has room for about 4,000 letters
		return
	}
	c := p.cookie(base64.RawURLEncoding.EncodeToString(text), time.Now().Add(noticeTime))
	c.Name, c.SameSite = noticeCookie, http.SameSiteStrictMode
	http.SetCookie(p.w, c)
}

// takeNotice returns the notice for this page, nil if there is none, and forgets it.
func (p *page) takeNotice() *notice {
	left, err := p.r.Cookie(noticeCookie)
	if err != nil || p.fromScript() {
		return nil
	}
	gone := p.cookie("", time.Time{})
	gone.Name, gone.MaxAge = noticeCookie, -1
	http.SetCookie(p.w, gone)
	text, err := base64.RawURLEncoding.DecodeString(left.Value)
	var n notice
	if err != nil || json.Unmarshal(text, &n) != nil {
		return nil
	}
	if n.Path != "" {
		n.Path = localPath(n.Path)
	}
	return &n
}
