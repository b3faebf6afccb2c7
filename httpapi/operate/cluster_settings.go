package operate

import (
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func settingRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/cluster/settings", listSettings),
		edge.Get("/cluster/settings/*setting", getSetting),
		edge.Put("/cluster/settings/*setting", setSetting),
		edge.Delete("/cluster/settings/*setting", resetSetting),
	}
}

// listSettings responds with the settings that differ from their defaults, by name.
func listSettings(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		settings, err := kv.ListSettings(v)
		byName := make(map[string]string, len(settings))
		for _, setting := range settings {
			if !req.Confined || isNamingSetting(setting.Name) {
				byName[setting.Name] = setting.Value
			}
		}
		return byName, err
	})
}

// isNamingSetting reports whether a setting determines the names or paths of files, which an import must know.
// A confined account sees no other settings, because they can name scopes and metadata keys.
func isNamingSetting(name string) bool {
	switch name {
	case names.SettingSchema, names.SettingPathTraversal, rse.SettingDefaultPathAlgorithm:
		return true
	}
	return strings.HasPrefix(name, rse.SettingPathAlgorithm)
}

// getSetting responds with one setting. Its value is null if it has its default.
func getSetting(req *edge.Request) {
	name := req.Param("setting")
	req.ReadJSON(func(v state.View) (any, error) {
		if err := catalogue.ValidateSetting(name, ""); err != nil {
			return nil, err
		}
		value, err := kv.GetSetting(v, name)
		answer := map[string]*string{name: nil}
		if value != "" {
			answer[name] = &value
		}
		return answer, err
	})
}

// setSetting sets a cluster setting to the field "value" of the request body.
func setSetting(req *edge.Request) {
	body := req.BodyFields()
	value := body.RequiredString("value")
	if value == "" {
		body.Check(command.Errorf(command.CodeInvalidValue,
			"the value of a setting must not be empty; DELETE resets it to its default"))
	}
	originalEnded := body.OptionalBool("original_ended", false)
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}

	changeSetting(req, value, originalEnded)
}

// resetSetting resets a setting to its default.
func resetSetting(req *edge.Request) {
	// Only the end of a pause has a body. For other settings, clients may send one that is no object, such as null.
	if req.Param("setting") != kv.SettingPauseDeletions {
		changeSetting(req, "", false)
		return
	}

	body := req.OptionalBodyFields()
	originalEnded := body.OptionalBool("original_ended", false)
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}

	changeSetting(req, "", originalEnded)
}

func changeSetting(req *edge.Request, value string, originalEnded bool) {
	setting := &command.Setting{Name: req.Param("setting"), Value: value}
	if err := catalogue.ValidateSetting(setting.Name, value); err != nil {
		req.Fail(err)
		return
	}
	if kv.ResumesDeletions(setting.Name, value) && !originalEnded {
		if err := refuseUnconfirmedResumption(req); err != nil {
			req.Fail(err)
			return
		}
	}

	req.ProposeEmpty(command.TypeSetSetting, &command.SetSetting{Setting: setting})
}

// refuseUnconfirmedResumption returns an error if the cluster's original may still use the storage.
func refuseUnconfirmedResumption(req *edge.Request) error {
	restored, err := req.ReadLocal(kv.IsPausedSinceRestore)
	if err != nil {
		return err
	}
	if !restored {
		return nil
	}

	if err := req.Permitted(account.ActionSetSetting, kv.SettingPauseDeletions); err != nil {
		return err
	}
	return command.Errorf(command.CodeStateForbidden, "this cluster was restored from another, and both share the storage, so its movers would "+
		"delete the original's files: if the original has ended for good, confirm that with Resume in the console's settings, "+
		`with dapple cluster setting --reset pause-deletions --yes, or with "original_ended": true`)
}
