package rse

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/command"
)

// maxApplications and maxApplicationBytes limit the list of an RSE's applications, since feature level 16.
const maxApplications, maxApplicationBytes = 200, 8000

func validateApplications(list string) error {
	if strings.Count(list, ",") >= maxApplications || len(list) > maxApplicationBytes || !names.IsPlainText(list) {
		return command.Errorf(command.CodeInvalidObject, "Problem validating RSE attribute: %s is no text of at most %d accounts and %d characters",
			account.AttributeApplicationAccounts, maxApplications, maxApplicationBytes)
	}
	return nil
}

// HasApplication reports whether the RSE lists an account as an application. It is false below feature level 12.
func (r *RSE) HasApplication(v kv.View, name string) (bool, error) {
	at := account.Place{Attributes: r}
	if name == "" || !at.Lists(account.AttributeApplicationAccounts, name) {
		return false, nil
	}
	return kv.Reached(v, kv.Level12)
}

// HadApplication reports whether an account is an application of the RSE, or has ceased to be one since feature level 16.
func (r *RSE) HadApplication(v kv.View, name string) (bool, error) {
	switch listed, err := r.HasApplication(v, name); {
	case err != nil:
		return false, err
	case listed:
		return true, nil
	}
	remembers, err := kv.Reached(v, kv.Level16)
	if !remembers {
		return false, err
	}
	_, found, err := v.Get(r.formerApplicationKey(name))
	return found, err
}

func (r *RSE) formerApplicationKey(name string) []byte {
	return kv.SystemKey(fmt.Sprintf("former-application/%d/%s", r.ID, name))
}

// FormerFolders returns the folders that accounts have lost at the RSE since feature level 16, by account.
func (r *RSE) FormerFolders(v kv.View) (map[string][]string, error) {
	low := r.formerFolderKey("")
	entries, err := kv.List(v, low, func(key, _ []byte) (string, error) { return string(key[len(low):]), nil })
	folders := map[string][]string{}
	for _, entry := range entries {
		owner, folder, _ := strings.Cut(entry, "=")
		folders[owner] = append(folders[owner], folder)
	}
	return folders, err
}

func (r *RSE) formerFolderKey(entry string) []byte {
	return kv.SystemKey(fmt.Sprintf("former-folder/%d/%s", r.ID, entry))
}

// rememberApplications records the applications, or the application's folder, that the RSE is about to lose if an
// attribute gets a new value.
func (r *RSE) rememberApplications(tx kv.Writer, key, value string) error {
	owner, isFolder := strings.CutPrefix(key, rseattr.ApplicationFolder)
	former, _ := r.Attribute(key)
	if !isFolder && key != account.AttributeApplicationAccounts || former == "" || former == value {
		return nil
	}
	remembers, err := kv.Reached(tx, kv.Level16)
	if !remembers {
		return err
	}
	if isFolder {
		tx.Put(r.formerFolderKey(owner+"="+former), []byte{kv.SystemFormat})
		return nil
	}
	staying := strings.Split(value, ",")
	for name := range strings.SplitSeq(former, ",") {
		if name != "" && !slices.Contains(staying, name) {
			tx.Put(r.formerApplicationKey(name), []byte{kv.SystemFormat})
		}
	}
	return nil
}

// ComputesScopedPaths reports whether the paths that Path computes determine the scope. Unlike TellsScope, it can be
// true at a non-deterministic RSE, where the copies of rules get such paths.
func (r *RSE) ComputesScopedPaths() bool {
	return r.template == nil || r.template.determinesScope()
}
