package operate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// configRoutes returns the routes of /config, Rucio's table of sections with options. The section "policy" exposes
// cluster settings under Rucio's names. All other options are stored, but do not affect the state machine.
func configRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/config", showConfig),
		edge.Get("/config/:section", showConfig),
		edge.Get("/config/:section/:option", showConfig),
		edge.Post("/config", addToConfig).KeysAreData(),
		edge.Put("/config/:section/:option/:value", setOption),
		edge.Delete("/config/:section", removeFromConfig),
		edge.Delete("/config/:section/:option", removeFromConfig),
	}
}

const sectionPolicy = "policy"

// policySettings maps each option of the /config section "policy" to its cluster setting and its default value.
var policySettings = map[string]struct{ setting, byDefault string }{
	"permission":                {account.SettingPolicy, "generic"},
	"schema":                    {names.SettingSchema, ""},
	"lfn2pfn_algorithm_default": {rse.SettingDefaultPathAlgorithm, "hash"},
}

// showConfig responds with all sections, one section or one option. As in Rucio, it is for admins.
func showConfig(req *edge.Request) {
	section, option := req.Param("section"), req.Param("option")
	req.ReadJSON(func(v state.View) (any, error) {
		if err := catalogue.AuthorizeOption(v, req.Issuer(), "read the configuration", section+"/"+option); err != nil {
			return nil, err
		}
		all, err := readConfig(v)
		if err != nil || section == "" {
			return all, err
		}
		options, found := all[section]
		if !found {
			return nil, catalogue.MissingOption(section)
		}
		if option == "" {
			return options, nil
		}
		value, found := options[option]
		if !found {
			return nil, catalogue.MissingOption(section + "/" + option)
		}
		return value, nil
	})
}

// readConfig returns the options by section.
func readConfig(v kv.View) (map[string]map[string]any, error) {
	policy := map[string]any{}
	for option, known := range policySettings {
		value, err := kv.GetSetting(v, known.setting)
		if err != nil {
			return nil, err
		}
		policy[option] = cmp.Or(value, known.byDefault)
	}
	schema, err := names.SchemaOf(v)
	if err != nil {
		return nil, err
	}
	policy["schema"] = schema.Name()
	all := map[string]map[string]any{sectionPolicy: policy}
	kept, err := kv.ListOptions(v)
	for _, o := range kept {
		section, option, _ := strings.Cut(o.Name, "/")
		if all[section] == nil {
			all[section] = map[string]any{}
		}
		all[section][option] = json.RawMessage(o.Value)
	}
	return all, err
}

// addToConfig handles POST /config, whose body has options by section.
func addToConfig(req *edge.Request) {
	sections, ok := req.DecodeObject()
	if !ok {
		return
	}
	var options []*command.Setting
	for _, section := range sections.SortedKeys() {
		values, err := rucio.ScanObject(sections[section])
		if err != nil {
			req.Fail(command.Errorf(command.CodeInvalidJSON, "section '%.64s' must be an object with options", section))
			return
		}
		if len(options)+len(values) > catalogue.MaxOptions {
			req.Fail(catalogue.ErrTooManyOptions())
			return
		}
		for _, option := range values.SortedKeys() {
			options = append(options, &command.Setting{Name: section + "/" + option, Value: optionValue(values[option])})
		}
	}
	changeConfig(req, options, req.WriteCreated)
}

// setOption handles PUT /config/<section>/<option>/<value>.
func setOption(req *edge.Request) {
	value := optionValue([]byte(kv.JSONText(req.Param("value"))))
	changeConfig(req, []*command.Setting{{Name: req.Param("section") + "/" + req.Param("option"), Value: value}}, req.WriteCreated)
}

// removeFromConfig handles DELETE for a section or an option.
func removeFromConfig(req *edge.Request) {
	changeConfig(req, []*command.Setting{{Name: req.Param("section") + "/" + req.Param("option")}}, req.WriteEmpty)
}

// changeConfig proposes changes to options, and calls answer on success. An option of the section policy
// is a cluster setting, and must be the only change in its request.
func changeConfig(req *edge.Request, options []*command.Setting, answer func()) {
	change := &command.SetSetting{Options: options}
	for _, o := range options {
		if err := catalogue.ValidateOption(o.Name, o.Value); err != nil {
			req.Fail(err)
			return
		}
		option, isPolicy := strings.CutPrefix(o.Name, sectionPolicy+"/")
		if !isPolicy {
			continue
		}
		setting, err := policySetting(option, o.Value)
		if err == nil && len(options) > 1 {
			err = command.Errorf(command.CodeInvalidValue, "%s is a setting of the cluster: change it by itself", o.Name)
		}
		if err != nil {
			req.Fail(err)
			return
		}
		change = &command.SetSetting{Setting: setting}
	}
	if len(options) == 0 {
		answer()
		return
	}
	if _, ok := req.Propose(command.TypeSetSetting, change); ok {
		answer()
	}
}

// policySetting converts an option of the /config section "policy" into a change of its cluster setting. An empty
// value restores the default.
func policySetting(option, value string) (*command.Setting, error) {
	known, found := policySettings[option]
	if !found {
		return nil, command.Errorf(command.CodeInvalidValue, "the options of the section %s are %s; /cluster/settings has all settings",
			sectionPolicy, strings.Join(slices.Sorted(maps.Keys(policySettings)), ", "))
	}
	var text string
	if value != "" && json.Unmarshal([]byte(value), &text) != nil {
		return nil, command.Errorf(command.CodeInvalidValue, "the option %s of the section %s is a text", option, sectionPolicy)
	}
	return &command.Setting{Name: known.setting, Value: text}, catalogue.ValidateSetting(known.setting, text)
}

// optionValue returns an option's value in its stored form. As in Rucio, a string that parses as a number or a
// boolean becomes one.
func optionValue(value []byte) string {
	var text string
	if json.Unmarshal(value, &text) == nil && !bytes.Equal(value, []byte("null")) {
		switch lower := strings.ToLower(text); lower {
		case "true", "yes", "on":
			return "true"
		case "false", "no", "off":
			return "false"
		default:
			var number json.Number
			if json.Unmarshal([]byte(text), &number) == nil && number != "" && text[0] != '"' {
				return number.String()
			}
			return kv.JSONText(text)
		}
	}
	var b bytes.Buffer
	if json.Compact(&b, value) != nil {
		return ""
	}
	return b.String()
}
