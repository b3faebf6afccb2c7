package console

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// settingsPage has the members of the cluster, and the settings that differ from their defaults.
type settingsPage struct {
	// Cluster is the cluster's status. It is nil unless the user is an admin.
	Cluster *client.ClusterStatus
	// Permissions holds the permission settings by action, and Settings all other settings.
	Settings, Permissions map[string]string
}

func showSettings(p *page) (err error) {
	p.Title, p.Section, p.Command = "Settings", "overview", dappleCommand("cluster", "setting")
	page := settingsPage{Permissions: map[string]string{}}
	if page.Settings, err = getJSON[map[string]string](p.shown(), "/cluster/settings", nil); err != nil {
		return err
	}
	for name, value := range page.Settings {
		if action, is := strings.CutPrefix(name, "permission/"); is && action != "policy" {
			page.Permissions[action] = value
			delete(page.Settings, name)
		}
	}
	if p.Admin {
		p.Also = []string{dappleCommand("cluster", "members")}
		page.Cluster, err = p.clusterStatus()
	}
	return p.renderUnless(err, "settings", page)
}

// clusterStatus returns the state of the cluster, with its members in the order of their names.
func (p *page) clusterStatus() (*client.ClusterStatus, error) {
	status, err := p.api().ClusterStatus(p.ctx())
	slices.SortFunc(status.Members, func(a, b client.Member) int { return cmp.Compare(a.Name, b.Name) })
	return &status, err
}

// currentValueReaders maps the name of a console form to a function that reads the current values of its fields,
// with which the form is prefilled.
var currentValueReaders = map[string]func(p *page, settled url.Values) (map[string]string, error){
	"change-subscription": readCurrentSubscription,
	"set-setting":         func(p *page, v url.Values) (map[string]string, error) { return readCurrentSetting(p, v.Get("setting")) },
	"set-permission": func(p *page, v url.Values) (map[string]string, error) {
		return readCurrentSetting(p, "permission/"+v.Get("action"))
	},
}

func readCurrentSetting(p *page, name string) (map[string]string, error) {
	settings, err := getJSON[map[string]string](p.shown(), "/cluster/settings", nil)
	return map[string]string{"value": settings[name]}, err
}
