package console

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/console/form"
	"github.com/dapple-catalogue/dapple/internal/typo"
)

// actionPage holds the data of the page that explains an action and asks the user to confirm it.
type actionPage struct {
	form.Action
	Name string
	Back string
	// Settled are the form's read-only fields, whose values come from the URL. It omits those that the page's
	// explanation of the action already mentions. Open are the fields that the user fills in.
	Settled, Open []input
	Values        url.Values
	Text          string
	// Problem is an error message that belongs to the whole form rather than to one of its fields.
	Problem string
	// IDs name the rules that the action is about, and Rules are those of them that exist.
	IDs   []string
	Rules []rule
	// Offer holds the sizes and quotas that help the user choose RSEs. It is set only in the form that adds a rule.
	Offer *ruleOffer
	// Suggested holds the autocomplete values by list: "rses" or "accounts".
	Suggested map[string][]string
}

// input is a form field with its current value.
type input struct {
	form.Field
	Value string
	// Problem says what is wrong with the value. Meant is a similar name that exists, for a "did you mean" hint.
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
	if read := currentValueReaders[name]; read != nil {
		var err error
		if present, err = read(p, p.r.URL.Query()); err != nil {
			return nil, err
		}
	}

	page.Fields = slices.Clone(a.Fields)
	if !p.usesStorage() {
		// A field with a value stays, because the value takes effect.
		page.Fields = slices.DeleteFunc(page.Fields, func(f form.Field) bool { return f.ForStorage && !page.Values.Has(f.Name) })
	} else if a.ExplainStorage != "" {
		a.Explain += " " + a.ExplainStorage
	}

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

// addField adds a field to the form's editable inputs or, if the URL supplies its value (settled), to those shown
// as fixed text. It skips hidden fields.
func (a *actionPage) addField(f form.Field, settled bool) {
	in := input{Field: f, Value: f.Default}
	if f.Kind == "password" { // never send a password back to the browser
		a.Open = append(a.Open, in)
		return
	}
	if f.Kind == "hidden" { // a hidden field needs no input, because the form's URL carries its value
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

// Short reports whether the form's values can go into a URL, which the page uses to fetch the
// equivalent shell commands. It is false for passwords and multi-line fields.
func (a *actionPage) Short() bool {
	return !slices.ContainsFunc(a.Fields, func(f form.Field) bool { return f.Kind == "lines" || f.Kind == "password" })
}

// Wrong returns the form's inputs that have an error message.
func (a *actionPage) Wrong() []input {
	return slices.DeleteFunc(slices.Clone(a.Open), func(in input) bool { return in.Problem == "" })
}

func showAction(p *page) error {
	if name := p.r.PathValue("action"); p.Reader && name != "add-api-key" && name != "revoke-api-key" {
		return refuse(http.StatusForbidden, "%s is a reader, and can change nothing", p.Account)
	}
	page, err := actionOf(p)
	if err != nil {
		return err
	}
	page.recordRequest(p)
	if len(p.Calls) == 0 && p.fromScript() {
		// The page's script asked for the shell commands equivalent to the form, but the values form no valid request
		// yet. Send no content, so that the page keeps the commands that it shows.
		return p.sendNoContent()
	}
	return page.renderForm(p, nil)
}

// renderForm responds with the form and its autocomplete values. If refusal is not nil, the form shows its error messages.
func (a *actionPage) renderForm(p *page, refusal error) error {
	a.Rules = p.rulesWith(a.IDs)
	if a.Name == "add-rule" {
		a.Offer = p.readRuleOffer(a.Values.Get("did"), a.Values.Get("account"))
	}
	a.Suggested = map[string][]string{}
	for _, in := range a.Open {
		if in.Suggest == "rses" || in.Suggest == "accounts" {
			a.Suggested[in.Suggest], _ = p.namesOf(in.Suggest, namesPerPage) // the form also works without suggestions
		}
	}
	status := http.StatusOK
	if refusal != nil {
		status = a.assignProblems(refusal)
	}
	if len(a.Open) > 0 {
		a.Open[max(slices.IndexFunc(a.Open, func(in input) bool { return in.Problem != "" }), 0)].Focus = true
	}
	return p.renderAs(status, "action", a)
}

// assignProblems distributes the errors of a refused form: an error about one field appears beside that field, and
// any other above the form. It returns the HTTP status of the page.
func (a *actionPage) assignProblems(refusal error) (status int) {
	status, problems := http.StatusBadRequest, form.Problems(refusal)
	if len(problems) == 0 {
		status, problems = statusOf(refusal), []*form.Problem{{Text: messageOf(refusal)}}
		if answered, ok := errors.AsType[*client.Error](refusal); ok {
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
	// mostNames is the maximum number of RSE or account names that one page reads in total, over all its API
	// requests.
	mostNames = 50_000
)

// namesOf returns the names of RSEs or accounts, as list selects with "rses" or "accounts". most limits their
// number. After an error, it returns the names read so far.
func (p *page) namesOf(list string, most int) (names []string, err error) {
	query := url.Values{"page_size": {strconv.Itoa(namesPerPage)}}
	for len(names) < most {
		items, next, err := readList[struct{ RSE, Account string }](p.quiet(), apiPath(list), query)
		for _, item := range items {
			names = append(names, cmp.Or(item.RSE, item.Account))
		}
		if err != nil || next == "" {
			return names, err
		}
		query.Set("after", next)
	}
	return names, nil
}

// recordRequest records the action's API calls and command, so that the page can show them.
func (a *actionPage) recordRequest(p *page) {
	p.Calls = nil
	for _, values := range a.valuesPerRule(a.Examples(a.Values)) {
		request, err := a.Request(values)
		if err != nil {
			return // the values do not form a valid request yet, so there is no command to show
		}
		for _, one := range append([]form.Request{request}, a.Following(values)...) {
			noted, err := newCall(one.Method, one.Path, one.Body)
			if err != nil {
				return
			}
			p.Calls = append(p.Calls, noted)
		}
		p.Command = dappleCommand(a.Command(values)...)
	}
	if len(a.IDs) > 1 {
		p.Command = a.shellLoop(p.Command)
	}
}

// doAction sends the change to the API, which decides whether the user may make it.
func doAction(p *page) error {
	page, err := actionOf(p)
	if err != nil {
		return err
	}
	// Other actions pass their result to the next page in a cookie. The results of these are secrets, which must not
	// be stored there.
	switch page.Name {
	case "add-node":
		return addNode(p)
	case "add-api-key":
		return page.addAPIKey(p)
	}
	said, err := page.submitAll(p)
	if statusOf(err) == http.StatusRequestEntityTooLarge && p.r.ContentLength > maxAddress {
		p.Calls = nil // do not echo the oversized input in the page's curl commands
		return err
	}
	if err != nil {
		page.recordRequest(p)
		return page.renderForm(p, err)
	}
	p.leaveNotice(said)
	if page.Done != "" {
		return p.redirectTo(Root + strings.TrimPrefix(page.Done, "."))
	}
	return p.redirectTo(page.Back)
}

// submitRequest validates a form's values, sends one request to the API, and returns the message that shows the
// user its result.
func (a *actionPage) submitRequest(p *page, values url.Values) (notice, error) {
	request, err := a.Check(values)
	if err != nil {
		return notice{}, err
	}
	if check := actionGuards[a.Name]; check != nil {
		if err := check(p, values); err != nil {
			return notice{}, err
		}
	}

	readResult := resultReaders[a.Name]
	var result json.RawMessage
	var into any // most responses are not JSON
	if readResult != nil {
		into = &result
	}
	err = p.submit(request, into)
	if a.Replaces && statusOf(err) == http.StatusConflict {
		request.Method = http.MethodPut
		err = p.submit(request, into)
	}
	if err != nil {
		return notice{}, err
	}

	for _, next := range a.Following(values) {
		if err := p.submit(next, nil); err != nil {
			return notice{}, refuse(statusOf(err), "%s But %s %s has failed: %s", a.Fill(a.Said, values), next.Method, next.Path, messageOf(err))
		}
	}

	if readResult != nil {
		return readResult(p, result)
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
