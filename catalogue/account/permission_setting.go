package account

import (
	"maps"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// SettingPermission is the prefix of the settings that hold permissions. The action's name follows it.
	SettingPermission = "permission/"
	// SettingPolicy is the setting that selects a built-in set of permissions, such as "atlas".
	SettingPolicy = SettingPermission + namedPolicy
	namedPolicy   = "policy"
)

// permissionFor returns the permission for an action: from the action's setting, else from the configured
// policy, else the built-in default.
func permissionFor(v kv.View, action Action) (*permission, error) {
	return kv.Cached(kv.CacheOf(v), kv.CachePermissions, action, func() (*permission, error) {
		level, err := kv.FeatureLevel(v)
		if level < action.since {
			return onlyRoot, err
		}
		if err != nil || level < kv.Level9 || action.name == "" {
			return action.permission.atLevel(level), err
		}
		text, err := kv.GetSetting(v, SettingPermission+action.name)
		if err != nil {
			return nil, err
		}
		if text != "" {
			return permissionFrom(text, "setting "+SettingPermission+action.name)
		}
		policy, err := kv.GetSetting(v, SettingPolicy)
		if err != nil {
			return nil, err
		}
		if text = policies[policy][action.name]; text != "" {
			return permissionFrom(text, "policy "+policy)
		}
		return action.permission.atLevel(level), nil
	})
}

func permissionFrom(text, source string) (*permission, error) {
	p, err := parsePermission(text)
	if err != nil {
		return nil, err
	}
	p.source = source
	return p, nil
}

// CheckPermission validates the value of a permission setting. name is the name of an action, or "policy".
func CheckPermission(name, value string) error {
	return CheckPermissionAt(kv.NewestFeatureLevel, name, value)
}

// CheckPermissionAt validates the value of a permission setting. name is "policy", or the name of an action that
// exists at the given feature level.
func CheckPermissionAt(level uint64, name, value string) error {
	if name == namedPolicy {
		if _, found := policies[value]; !found {
			return command.Errorf(command.CodeInvalidValue, "there is no policy '%.64s': choose from %s", value, joinKeys(policies))
		}
		return nil
	}
	action := actions[name]
	if action == nil || action.since > level {
		known := maps.Clone(actions)
		maps.DeleteFunc(known, func(_ string, a Action) bool { return a.since > level })
		return command.Errorf(command.CodeInvalidValue, "there is no permission '%.64s': choose from %s, %s", name, namedPolicy, joinKeys(known))
	}
	p, err := parsePermission(value)
	if err != nil {
		return command.Errorf(command.CodeInvalidValue, "permission for %s: %v", name, err)
	}
	for _, one := range p.anyOf {
		for _, c := range one.allOf {
			if !action.accepts(level, c) {
				return command.Errorf(command.CodeInvalidValue, "permission for %s: '%s' does not fit, because this action is about %s",
					name, one.text, action.about)
			}
		}
		if action.canGainRoot() && one.text == "anyone" {
			return command.Errorf(command.CodeInvalidValue, "permission for %s: with 'anyone', each account could make itself root; "+
				"name an attribute that only some have, such as attribute:%s=true", name, name)
		}
	}
	return nil
}

// accepts reports whether the action has the objects that a condition examines, at a feature level.
func (a *action) accepts(level uint64, c condition) bool {
	if c.text == "owner" && a.ChecksOwnerPerFile() {
		return level >= kv.Level12
	}
	if strings.Contains(c.key, "{") && a.about&AboutRSE == 0 {
		return false
	}
	return c.asks == 0 || c.asks&a.about != 0
}

// canGainRoot reports whether an account that may perform this action could use it to act as root.
func (a *action) canGainRoot() bool {
	return a == ActionAddIdentity || a == ActionAddAccountAttribute || a == ActionBackUp
}

// MayChangePermission refuses a new value for a permission setting if only root could satisfy it, because no
// account has the attributes that it requires.
func MayChangePermission(v kv.View, name, value string) error {
	if name == namedPolicy || value == "" {
		return nil
	}
	p, err := parsePermission(value)
	if err != nil {
		return err
	}
	missing, err := p.missingAttributes(v)
	if err != nil {
		return err
	}
	for _, one := range p.anyOf {
		if !slices.ContainsFunc(one.allOf, func(c condition) bool { return missing[c.text] }) {
			return nil
		}
	}
	return command.Errorf(command.CodeInvalidValue, "permission for %s: no account has '%s', so that only root could do it: "+
		"give the attribute to an account first, or set the permission to 'root'", name, p.anyOf[0].text)
}

// missingAttributes returns the conditions in a permission that require an account attribute which no account has.
// The keys of the result are the conditions as written.
func (p *permission) missingAttributes(v kv.View) (map[string]bool, error) {
	missing := map[string]bool{}
	var asked []condition
	for _, one := range p.anyOf {
		for _, c := range one.allOf {
			if c.conditionKind == conditionKinds["attribute"] && !missing[c.text] {
				missing[c.text] = true
				asked = append(asked, c)
			}
		}
	}
	low := []byte{kv.TableAccountAttr}
	err := v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
		_, rest, err := kv.ParseText0(key[1:])
		for _, c := range asked {
			if missing[c.text] && c.mayReferTo(string(rest)) && c.acceptsValue(string(value)) {
				delete(missing, c.text)
			}
		}
		return len(missing) > 0, err
	})
	return missing, err
}

// mayReferTo reports whether a permission's condition can test the account attribute named key. The name in a
// condition may contain a wildcard or a placeholder that depends on the RSE, so only the text before it is
// compared.
func (c condition) mayReferTo(key string) bool {
	if end := strings.IndexAny(c.key, "{*"); end >= 0 {
		return strings.HasPrefix(key, c.key[:end])
	}
	return key == c.key
}

func joinKeys[V any](named map[string]V) string {
	return strings.Join(slices.Sorted(maps.Keys(named)), ", ")
}

// String lists the kinds of object that an action applies to, such as "an account and an RSE", for messages.
func (a About) String() string {
	var what []string
	for i, name := range [...]string{"an account", "an RSE", "a scope", "new replicas", "states of replicas"} {
		if a&(1<<i) != 0 {
			what = append(what, name)
		}
	}
	if len(what) == 0 {
		return "nothing that a condition could ask for"
	}
	return strings.Join(what, " and ")
}
