package console

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/console/form"
	"github.com/dapple-catalogue/dapple/internal/text/typo"
)

// actionPage is the confirmation of an action.
type actionPage struct {
	form.Action
	Name string
	Back string
	// Settled are the values from the URL that the text does not name. Open ones have an input.
	Settled, Open []input
	Values        url.Values
	Text          string
	// Problem is an error message that belongs to no particular input.
	Problem string
	// IDs name the rules that the action is about, and Rules are those of them that exist.
	IDs   []string
	Rules []rule
	// Offer helps to choose where a new rule copies something.
	Offer *ruleOffer
	// Suggested has the names that the browser offers, by the name of their list.
	Suggested map[string][]string
}

// input is a field with what was typed into it.
type input struct {
	form.Field
	Value string
	// Problem says what is wrong with the value, and Meant is a similar one that exists.
	Problem, Meant string
	Focus          bool
}

func actionOf(p *page) (*actionPage, error) {
	name := p.r.PathValue("action")
	a, known := form.Named(name)
	if !known {
		return nil, errNoPage
	}
	if err := p.readForm(); err != nil {
		return nil, err
	}
	page := &actionPage{Action: a, Name: name, Back: localPath(p.r.Form.Get("back")), Values: p.r.Form}
	if referer, err := url.Parse(p.r.Referer()); err == nil && !p.r.Form.Has("back") && referer.Host == p.r.Host {
		page.Back = localPath(referer.RequestURI())
	}
	var present map[string]string
	if read := presentValues[name]; read != nil {
		var err error
		if present, err = read(p, p.r.URL.Query()); err != nil {
			return nil, err
		}
	}
	page.Fields = slices.Clone(a.Fields)
	for i := range page.Fields {
		page.Fields[i].Default = cmp.Or(present[page.Fields[i].Name], page.Fields[i].Default)
		if page.Fields[i].Name == "account" {
			page.Fields[i].Default = p.Account
		}
		page.addField(page.Fields[i], p.r.URL.Query().Has(page.Fields[i].Name))
	}
	page.Text, page.Title, page.Button = a.Fill(a.Explain, page.Values), a.Fill(a.Title, page.Values), a.Fill(a.Button, page.Values)
	err := page.chooseRules()
	p.Title = page.Title
	return page, err
}

// addField gives a field an input, unless the address has settled its value.
func (a *actionPage) addField(f form.Field, settled bool) {
	in := input{Field: f, Value: f.Default}
	if f.Kind == "password" { // no page has it
		a.Open = append(a.Open, in)
		return
	}
	if f.Kind == "hidden" { // it stays in the address
		return
	}
	if a.Values.Has(f.Name) {
		in.Value = a.Values.Get(f.Name)
		a.Values[f.Name][0] = strings.TrimSpace(in.Value)
	}
	if !settled {
		a.Open = append(a.Open, in)
	} else if !strings.Contains(a.Explain, "{"+f.Name+"}") {
		a.Settled = append(a.Settled, in)
	}
}

// Short reports whether the values fit into an address, by which the page asks how to do the same in a shell.
// A password never does.
func (a *actionPage) Short() bool {
	return !slices.ContainsFunc(a.Fields, func(f form.Field) bool { return f.Kind == "lines" || f.Kind == "password" })
}

// Wrong returns the inputs that have a problem.
func (a *actionPage) Wrong() []input {
	return slices.DeleteFunc(slices.Clone(a.Open), func(in input) bool { return in.Problem == "" })
}

func showAction(p *page) error {
	page, err := actionOf(p)
	if err != nil {
		return err
	}
	page.noteRequest(p)
	if len(p.Calls) == 0 && p.fromScript() {
		return p.nothing() // a value is half typed: the lines for a shell stay until it is whole
	}
	return page.show(p, nil)
}

// show answers with the form, with what helps to fill it in, and with why it was refused.
func (a *actionPage) show(p *page, refusal error) error {
	a.Rules = p.rulesWith(a.IDs)
	if a.Name == "add-rule" {
		a.Offer = p.ruleOffer(a.Values.Get("did"), a.Values.Get("account"))
	}
	a.Suggested = map[string][]string{}
	for _, in := range a.Open {
		if in.Suggest == "rses" || in.Suggest == "accounts" {
			a.Suggested[in.Suggest], _ = p.namesOf(in.Suggest, namesPerPage) // the form works without them too
		}
	}
	status := http.StatusOK
	if refusal != nil {
		status = a.place(refusal)
	}
	if len(a.Open) > 0 {
		a.Open[max(slices.IndexFunc(a.Open, func(in input) bool { return in.Problem != "" }), 0)].Focus = true
	}
	return p.renderAs(status, "action", a)
}

// place puts each problem beside its input, and those without one above the form. It returns the status of the page.
func (a *actionPage) place(refusal error) (status int) {
	status, problems := http.StatusBadRequest, form.Problems(refusal)
	if len(problems) == 0 {
		status, problems = statusOf(refusal), []*form.Problem{{Text: refusal.Error()}}
		if answered := (*apiError)(nil); errors.As(refusal, &answered) {
			problems[0] = cmp.Or(a.Blame(answered.Class, answered.Message, a.Values), problems[0])
		}
	}
	for _, problem := range problems {
		at := slices.IndexFunc(a.Open, func(in input) bool { return in.Name == problem.Field })
		if at < 0 {
			a.Problem = cmp.Or(a.Problem, problem.Text)
			continue
		}
		in := &a.Open[at]
		if in.Problem = cmp.Or(in.Problem, problem.Text); problem.Unknown {
			in.Meant = typo.Nearest(in.Value, a.Suggested[in.Suggest])
		}
	}
	return status
}

const (
	// namesPerPage is the number of RSE or account names that one request reads, and that a form offers.
	namesPerPage = 1000
	// mostNames is the maximum number of such names that a page reads.
	mostNames = 50_000
)

// namesOf returns up to most names of "rses" or "accounts". With an error, it returns those that it has read.
func (p *page) namesOf(list string, most int) (names []string, err error) {
	query := url.Values{"page_size": {strconv.Itoa(namesPerPage)}}
	for len(names) < most {
		got, err := p.send(call{Method: http.MethodGet, Path: apiPath(list) + "?" + query.Encode()}, nil)
		if err != nil {
			return names, err
		}
		items, err := decodeLines[struct{ RSE, Account string }](got)
		for _, item := range items {
			names = append(names, cmp.Or(item.RSE, item.Account))
		}
		next := got.header.Get(headerNext)
		if err != nil || next == "" {
			return names, err
		}
		query.Set("after", next)
	}
	return names, nil
}

// noteRequest notes how to do the same in a shell.
func (a *actionPage) noteRequest(p *page) {
	p.Calls = nil
	for _, values := range a.each(a.Examples(a.Values)) {
		request, err := a.Request(values)
		if err != nil {
			return // the shell needs what the form lacks
		}
		noted, err := newCall(request.Method, request.Path, request.Body)
		if err != nil {
			return
		}
		p.Calls, p.Command = append(p.Calls, noted), command(a.Command(values)...)
	}
	if len(a.IDs) > 1 {
		p.Command = a.loop(p.Command)
	}
}

// doAction sends the change to the API, which decides whether the user may make it.
func doAction(p *page) error {
	page, err := actionOf(p)
	if err != nil {
		return err
	}
	if page.Name == "add-node" { // its token must not wait in the cookie of a notice
		return addNode(p)
	}
	said, err := page.doEach(p)
	if err != nil {
		page.noteRequest(p)
		return page.show(p, err)
	}
	p.leaveNotice(said)
	if page.Done != "" {
		return p.redirect(Root + strings.TrimPrefix(page.Done, "."))
	}
	return p.redirect(page.Back)
}

// do makes the change, and says what became of it.
func (a *actionPage) do(p *page, values url.Values) (notice, error) {
	request, err := a.Check(values)
	if err != nil {
		return notice{}, err
	}
	if check := guards[a.Name]; check != nil {
		if err := check(p, values); err != nil {
			return notice{}, err
		}
	}
	got, err := p.ask(request.Method, request.Path, request.Body)
	if a.Replaces && statusOf(err) == http.StatusConflict {
		got, err = p.ask(http.MethodPut, request.Path, request.Body)
	}
	if err != nil {
		return notice{}, err
	}
	if result := results[a.Name]; result != nil {
		return result(p, got)
	}
	if a.Stored != nil {
		a.Stored(values)
	}
	said := notice{Text: a.Fill(a.Said, values)}
	if a.Shows != "" {
		said.Path, said.Link = Root+a.Shown(values), "Show it"
	}
	return said, nil
}
