package operate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/units"
)

type clusterSettingCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Reset      []string `env:"-" sep:"none" help:"Give this setting its default value." placeholder:"NAME"`
	Yes        bool     `env:"-" help:"To resume deletions in a restored cluster: confirm that the original cluster has ended, because both share the storage."`
	Values     []string `arg:"" optional:"" name:"name=value" help:"Settings to change. Without any, the command shows the settings that differ from their defaults."`
}

// setting is a cluster setting with its value. In a change, an empty Value resets the setting.
type setting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Run shows the settings, or changes them one after the other.
func (c *clusterSettingCmd) Run(ctx context.Context, s *cli.Streams) error {
	var changes []setting
	for _, name := range c.Reset {
		changes = append(changes, setting{Name: name})
	}
	for _, pair := range c.Values {
		name, value, _ := strings.Cut(pair, "=")
		if value == "" {
			return cli.WithCode(cli.ExitUsage, fmt.Errorf("%q has no value: write NAME=VALUE, or --reset NAME for the default", pair))
		}
		value, err := units.ClusterSetting(name, value)
		if err != nil {
			// The client has found the setting's value invalid. Return a plain error, not a usage error, so that
			// the exit code is the same as when the server refuses a value.
			return fmt.Errorf("%s: %w", name, err)
		}
		changes = append(changes, setting{name, value})
	}
	if slices.ContainsFunc(changes, func(one setting) bool { return one.Name == "" }) {
		return cli.WithCode(cli.ExitUsage, errors.New("the name of a setting is missing"))
	}

	if len(changes) == 0 {
		return c.ViewAtAnyLevel(s, func(api *client.Client) error { return c.printSettings(ctx, s, api) })
	}
	if c.ReadsOldData() {
		return cli.ErrChangeByOldData
	}
	return c.DoAtAnyLevel(s, func(api *client.Client) error {
		for _, one := range changes {
			if err := c.changeSetting(ctx, s, api, one); err != nil {
				return err
			}
		}
		return nil
	})
}

// changeSetting changes one setting. If a restored cluster refuses to resume deletions, it asks the user, and tries again.
func (c *clusterSettingCmd) changeSetting(ctx context.Context, s *cli.Streams, api *client.Client, one setting) error {
	err := one.sendChange(ctx, api, map[string]any{})

	needsConfirmation := errors.Is(err, client.ErrConflict) && kv.ResumesDeletions(one.Name, one.Value)
	if needsConfirmation {
		if err := c.confirmOriginalEnded(ctx, s); err != nil {
			return err
		}
		err = one.sendChange(ctx, api, map[string]any{"original_ended": true})
	}

	if one.Value == "" {
		return s.ConfirmSuccess(err, "%s has its default value", one.Name)
	}
	return s.ConfirmSuccess(err, "%s is %s", one.Name, one.Value)
}

func (c *clusterSettingCmd) confirmOriginalEnded(ctx context.Context, s *cli.Streams) error {
	if c.Yes {
		return nil
	}

	const question = "This cluster was restored from another, and both share the storage. Its movers would delete the original's files.\n" +
		"Has the original cluster ended for good?"
	return cli.Confirm(ctx, s, question, "deletions stay paused, because this cluster was restored from another, and both share the storage",
		"confirm that the original cluster has ended for good")
}

func (one setting) sendChange(ctx context.Context, api *client.Client, body map[string]any) error {
	at := []string{"cluster", "settings", one.Name}
	if one.Value == "" {
		return api.Call(ctx, http.MethodDelete, at, body, nil)
	}

	body["value"] = one.Value
	return api.Call(ctx, http.MethodPut, at, body, nil)
}

func (c *clusterSettingCmd) printSettings(ctx context.Context, s *cli.Streams, api *client.Client) error {
	var values map[string]string
	if err := api.Call(ctx, http.MethodGet, []string{"cluster", "settings"}, nil, &values); err != nil {
		return err
	}
	c.IfEmpty("all settings that you can see have their default values")
	var settings []setting
	for _, name := range slices.Sorted(maps.Keys(values)) {
		settings = append(settings, setting{name, values[name]})
	}
	return cli.PrintList(s, &c.Format, cli.Each(settings),
		cli.Col("SETTING", func(one *setting) string { return one.Name }),
		cli.Col("VALUE", func(one *setting) string { return one.Value }),
	)
}
