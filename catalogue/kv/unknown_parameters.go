package kv

// SettingAllowUnknownParameters is the setting with which nodes ignore unknown query parameters and keys, as Rucio does.
const SettingAllowUnknownParameters = "allow-unknown-parameters"

// AllowsUnknownParameters reports whether nodes ignore unknown query parameters and keys. They do below feature level 20,
// where the members of the previous release ignore them too, and where the setting cannot be changed yet.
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
