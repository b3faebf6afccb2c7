package kv

// SettingAllowUnknownParameters is the setting with which nodes ignore unknown query parameters and keys, as Rucio does.
const SettingAllowUnknownParameters = "allow-unknown-parameters"

// AllowsUnknownParameters reports whether nodes ignore unknown query parameters and keys. They do below feature level 20,
// where the setting cannot be changed yet. Logins and the routes of the cluster also run at such a level.
func AllowsUnknownParameters(v View) (bool, error) {
	hasSetting, err := Reached(v, Level20)
	if err != nil {
		return false, err
	}
	if !hasSetting {
		return true, nil
	}

	value, err := GetSetting(v, SettingAllowUnknownParameters)
	return value == "true", err
}
