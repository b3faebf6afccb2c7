package console

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"time"
)

// notice is a message at the top of a page that reports the result of the user's last action.
type notice struct {
	Text, More string
	// Path links to the object that the action created or changed, or is "". Link is the link's text.
	Path, Link string
	// Partial is set if a part of the action has failed.
	Partial bool
}

// noticeCookie names the cookie that carries the result message of a user's action to the next page.
const noticeCookie = "dapple-notice"

// noticeTime is the lifetime of the cookie that carries the result message of a user's action to the next page.
const noticeTime = time.Minute

// leaveNotice stores the result message of a user's action in a cookie, so that the next page shows it.
func (p *page) leaveNotice(n notice) {
	text, err := json.Marshal(n)
	if err != nil || len(text) > 2500 { // a cookie holds about 4,000 bytes, and base64 adds a third
		return
	}
	c := p.newTokenCookie(base64.RawURLEncoding.EncodeToString(text), time.Now().Add(noticeTime))
	c.Name, c.SameSite = noticeCookie, http.SameSiteStrictMode
	http.SetCookie(p.w, c)
}

// takeNotice returns the pending notice, or nil if there is none, and deletes its cookie.
func (p *page) takeNotice() *notice {
	left, err := p.r.Cookie(noticeCookie)
	if err != nil || p.fromScript() {
		return nil
	}
	gone := p.newTokenCookie("", time.Time{})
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
