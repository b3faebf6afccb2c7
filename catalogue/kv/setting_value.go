package kv

// Key prefixes of cluster settings, and of the options of Rucio's configuration. The options are only stored: they
// do not affect how commands are applied.
const (
	systemSetting = "setting/"
	systemOption  = "option/"
)

// Setting is a cluster setting whose value is not the default, or a stored option of Rucio's configuration.
type Setting struct{ Name, Value string }

// GetSetting returns the value of a cluster setting, or "" if it has its default.
func GetSetting(v View, name string) (string, error) {
	b, found, err := v.Get(SystemKey(systemSetting + name))
	if err != nil || !found {
		return "", err
	}
	s, err := parseSetting(name, b)
	return s.Value, err
}

func parseSetting(name string, b []byte) (Setting, error) {
	r := NewRecordReader(b, SystemFormat)
	s := Setting{Name: name, Value: r.Text()}
	return s, RecordError(r.Done(), "setting", name)
}

// ListSettings returns the settings whose values are not the defaults, in ascending order of name.
func ListSettings(v View) ([]Setting, error) { return listSettings(v, systemSetting) }

// ListOptions returns the stored options of Rucio's configuration, in ascending order of name. A name is
// SECTION/OPTION, and a value is JSON.
func ListOptions(v View) ([]Setting, error) { return listSettings(v, systemOption) }

func listSettings(v View, prefix string) ([]Setting, error) {
	low := SystemKey(prefix)
	return List(v, low, func(key, value []byte) (Setting, error) { return parseSetting(string(key[len(low):]), value) })
}

// PutSetting stores a setting. An empty value restores the default.
func PutSetting(tx Writer, name, value string) { putSetting(tx, systemSetting+name, value) }

// PutOption stores an option of Rucio's configuration. An empty value removes it.
func PutOption(tx Writer, name, value string) { putSetting(tx, systemOption+name, value) }

func putSetting(tx Writer, name, value string) {
	key := SystemKey(name)
	if value == "" {
		tx.Delete(key)
		return
	}
	tx.Put(key, AppendString([]byte{SystemFormat}, value))
}
