package cli

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// ContextCommands groups the commands for saved logins.
type ContextCommands struct {
	List   contextListCmd   `cmd:"" help:"List the saved logins."`
	Use    contextUseCmd    `cmd:"" help:"Make a saved login the current one."`
	Delete contextDeleteCmd `cmd:"" help:"Delete a saved login. To revoke its token too, log out first."`
}

type contextListCmd struct {
	Format `embed:""`
}

// listedContext is a saved login without its token.
type listedContext struct {
	Name     string     `json:"name"`
	Current  bool       `json:"current"`
	URLs     []string   `json:"urls"`
	Account  string     `json:"account"`
	LoggedIn bool       `json:"logged_in"`
	Expires  *time.Time `json:"expires"`
}

func (c *listedContext) loginState() string {
	switch {
	case !c.LoggedIn && c.Expires == nil:
		return "logged out"
	case !c.LoggedIn:
		return "ended"
	case c.Expires == nil:
		return "saved"
	}
	return "until " + c.Expires.Local().Format(time.DateTime)
}

// Run lists the saved logins by name.
func (l *contextListCmd) Run(s *Streams) error {
	all, err := readContexts()
	if err != nil {
		return err
	}
	var items []listedContext
	for _, name := range slices.Sorted(maps.Keys(all.Saved)) {
		saved := all.Saved[name]
		item := listedContext{Name: name, Current: name == all.Current, URLs: saved.URLs, Account: saved.Account}
		if !saved.Expires.IsZero() {
			item.Expires = &saved.Expires
		}
		item.LoggedIn = saved.Token != "" && (item.Expires == nil || time.Now().Before(saved.Expires))
		items = append(items, item)
	}
	return PrintList(s, &l.Format, Each(items),
		Col("CURRENT", func(c *listedContext) string { return map[bool]string{true: "*"}[c.Current] }),
		Col("NAME", func(c *listedContext) string { return c.Name }),
		Col("ACCOUNT", func(c *listedContext) string { return c.Account }),
		Col("LOGIN", func(c *listedContext) string { return c.loginState() }),
		Col("NODES", func(c *listedContext) string { return strings.Join(c.URLs, ",") }),
	)
}

type contextUseCmd struct {
	Name string `arg:"" help:"Name of the saved login." predictor:"context"`
}

// Run makes the named saved login the current one.
func (u *contextUseCmd) Run(s *Streams) error {
	all, err := readContexts()
	if err != nil {
		return err
	}
	name, saved, err := all.selectLogin(u.Name)
	if err != nil {
		return err
	}
	all.Current = name
	if err := all.write(); err != nil {
		return err
	}
	_, err = fmt.Fprintf(s.Out, "using %s: %s at %s\n", name, saved.Account, strings.Join(saved.URLs, ", "))
	return err
}

type contextDeleteCmd struct {
	Name string `arg:"" help:"Name of the saved login." predictor:"context"`
}

// Run deletes the saved login from the configuration file.
func (d *contextDeleteCmd) Run(s *Streams) error {
	all, err := readContexts()
	if err != nil {
		return err
	}
	name, _, err := all.selectLogin(d.Name)
	if err != nil {
		return err
	}
	delete(all.Saved, name)
	if all.Current == name {
		all.Current = ""
	}
	return s.ConfirmSuccess(all.write(), "deleted the saved login %s", name)
}
