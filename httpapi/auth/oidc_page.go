package auth

import (
	"bytes"
	"html/template"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// loginPage holds the content of the page that a user sees during an OpenID Connect login.
type loginPage struct {
	Title, Text string
	// Code is the login code that the user copies from the browser into the waiting client program, or "".
	Code  string
	Links []loginLink
}

type loginLink struct{ Text, URL string }

func writeLoginPage(req *edge.Request, status int, page *loginPage) {
	var b bytes.Buffer
	if err := loginTemplate.Execute(&b, page); err != nil {
		req.Fail(err)
		return
	}
	req.WritePageAs(status, b.Bytes())
}

var loginTemplate = template.Must(template.New("login").Parse(`<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><title>{{.Title}} · Dapple</title><meta name="viewport" content="width=device-width">
<style>
body{font:16px/1.5 system-ui,sans-serif;max-width:40rem;margin:2rem auto;padding:0 1rem;color:#222}
code{display:block;font-family:ui-monospace,monospace;font-size:.9em;overflow-wrap:anywhere;user-select:all;border:1px solid;padding:.5rem}
@media(prefers-color-scheme:dark){body{background:#181818;color:#ddd}a{color:#8bf}}
</style></head><body>
<h1>{{.Title}}</h1><p>{{.Text}}</p>
{{with .Code}}<code>{{.}}</code>{{end}}
{{range .Links}}<p><a href="{{.URL}}">{{.Text}}</a></p>
{{end}}</body></html>
`))
