package catalogue

import (
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Some programs store their own options through Rucio's /config API and read them back. Dapple stores such
// options, but they never affect how a command is applied: values that do are cluster settings instead. Replica
// listings do read the options with the addresses of site caches (kv.OptionSiteCache).

const (
	// MaxOptions is the maximum number of options of `/config`, in total and in one command. When a client reads one
	// option, the node reads them all.
	MaxOptions = 500
	// maxOptionName is the maximum length of the name of a section and of an option in bytes.
	maxOptionName = 250
)

// ValidateOption returns CodeInvalidValue if an option cannot have the name SECTION/OPTION or the value.
func ValidateOption(name, value string) error {
	section, option, _ := strings.Cut(name, "/")
	switch {
	case !names.ValidName(section, maxOptionName), strings.Contains(option, "/"),
		!names.ValidName(option, maxOptionName) && (option != "" || value != ""):
		return command.Errorf(command.CodeInvalidValue,
			"'%.64s' cannot be the name of an option: section and option are text of up to %d bytes without slashes", name, maxOptionName)
	case len(value) > MaxSettingValue || !names.IsPlainText(value):
		return command.Errorf(command.CodeInvalidValue, "option '%.64s': a value is text of up to %d bytes", name, MaxSettingValue)
	}
	return nil
}

// AuthorizeOption returns CodeAccessDenied unless the issuer may read and change the option SECTION/OPTION. Movers note
// their progress in two sections, with one option per RSE. The mover of an RSE may use those options.
func AuthorizeOption(v kv.View, issuer, what, name string) error {
	if section, option, _ := strings.Cut(name, "/"); section == "scrub" || section == "check" {
		if operates, err := account.MayMove(v, issuer, nil); err != nil || operates {
			return err
		}
		element, err := rse.GetShared(v, option)
		if err == nil {
			if moves, err := account.MayMove(v, issuer, element); err != nil || moves {
				return err
			}
		} else if command.CodeOf(err) != command.CodeRSENotFound {
			return err
		}
	}
	return account.Authorize(v, issuer, account.ActionOperate, what)
}

// setOptions changes options of Rucio's /config API atomically. Options are named SECTION/OPTION, and the name
// SECTION/ removes a whole section. As in Rucio, admins may change options.
func setOptions(tx changes.Tx, at kv.Stamp, options []*command.Setting) ([]byte, error) {
	for _, o := range options {
		if err := AuthorizeOption(tx, at.Issuer, "change the configuration", o.GetName()); err != nil {
			return nil, err
		}
	}
	if len(options) > MaxOptions {
		return nil, ErrTooManyOptions()
	}
	kept, err := kv.ListOptions(tx)
	if err != nil {
		return nil, err
	}
	var changed []kv.Setting
	room := MaxOptions - len(kept)
	for _, o := range options {
		if err := ValidateOption(o.GetName(), o.GetValue()); err != nil {
			return nil, err
		}
		known := matchingOptions(kept, o.Name)
		switch {
		case o.Value != "":
			changed = append(changed, kv.Setting{Name: o.Name, Value: o.Value})
			room += len(known) - 1
		case len(known) == 0:
			return nil, MissingOption(o.Name)
		default:
			changed = append(changed, known...)
		}
	}
	if room < 0 {
		return nil, ErrTooManyOptions()
	}
	for _, o := range changed {
		kv.PutOption(tx, o.Name, o.Value)
		// The event omits the option's value, because every account can read the change feed.
		tx.Note(at, changes.Change{Kind: changes.SettingChanged, Key: "config/" + o.Name})
	}
	return nil, nil
}

// ErrTooManyOptions returns the error for a command that would exceed MaxOptions.
func ErrTooManyOptions() error {
	return command.Errorf(command.CodeInvalidValue, "the configuration has room for %d options: remove some first", MaxOptions)
}

// matchingOptions returns the stored option with a name or, if the name ends with a slash, all options of that section.
func matchingOptions(kept []kv.Setting, name string) (all []kv.Setting) {
	for _, o := range kept {
		if o.Name == name || strings.HasSuffix(name, "/") && strings.HasPrefix(o.Name, name) {
			all = append(all, kv.Setting{Name: o.Name})
		}
	}
	return all
}

// MissingOption returns the error for a section or option of Rucio's configuration that does not exist.
func MissingOption(name string) error {
	section, option, _ := strings.Cut(name, "/")
	if option == "" {
		return command.Errorf(command.CodeKeyNotFound, "No configuration found for section '%.64s'", section)
	}
	return command.Errorf(command.CodeKeyNotFound, "No configuration found for section '%.64s' option '%.64s'", section, option)
}
