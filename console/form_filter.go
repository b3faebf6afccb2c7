package console

import (
	"html/template"
	"net/url"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/console/form"
)

// setFilterError makes the page show err beside the input field of its filter form that caused it. names are the
// candidate fields. The chosen field and the message are stored in p.Wrong.
func (p *page) setFilterError(err error, names ...string) {
	answered := refusalOf(err)
	p.Wrong = &form.Problem{}
	for _, name := range names {
		value := strings.TrimSpace(p.Query(name))
		if value == "" {
			continue
		}
		p.Wrong.Field = name
		isWrongExpression := answered.Class == "InvalidRSEExpression" &&
			!p.pathExists("/rses", url.Values{"page_size": {"1"}, "expression": {value}})
		if isWrongExpression || command.TextQuotes(answered.Message, value) {
			break
		}
	}
	p.Wrong.Text, _ = form.Reword(answered.Class, answered.Message, p.Query(p.Wrong.Field), nil)
}

// Invalid returns the HTML attributes that mark the named form field as invalid, or "" if the page has no error for
// that field.
func (p *page) Invalid(name string) template.HTMLAttr {
	if p.Wrong == nil || p.Wrong.Field != name {
		return ""
	}
	return ` aria-invalid="true" aria-describedby="wrong" autofocus`
}
