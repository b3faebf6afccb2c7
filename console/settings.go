package console

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/console/form"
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
	if page.Settings, err = getJSON[map[string]string](p, "/cluster/settings"); err != nil {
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
	status, err := getJSON[client.ClusterStatus](p, "/cluster/status")
	slices.SortFunc(status.Members, func(a, b client.Member) int { return cmp.Compare(a.Name, b.Name) })
	return &status, err
}

// joinPage shows the shell commands that start a new node.
type joinPage struct {
	Export, Serve string
	// Certificate is set if the new node needs a certificate.
	Certificate bool
}

// addNode creates a join token, and responds with the only page that ever shows it.
func addNode(p *page) error {
	p.Title, p.Section, p.Command = "Add a node", "overview", dappleCommand("cluster", "join")
	status, err := p.clusterStatus()
	if err != nil {
		return err
	}
	addresses, https := status.WhereToJoin()
	if len(addresses) == 0 {
		return &apiError{Status: http.StatusServiceUnavailable, Message: "the cluster does not know the address of a member yet; try again"}
	}
	token := rand.Text()
	digest := sha256.Sum256([]byte(token))
	request := form.JoinRequest(hex.EncodeToString(digest[:]))
	got, err := p.callAndRecord(request.Method, request.Path, request.Body)
	if err != nil {
		return err
	}
	var needs struct{ Flags []string }
	if err := decodeResponse(got, &needs); err != nil {
		return err
	}
	if https {
		needs.Flags = append(needs.Flags, "--http-tls-cert=NAME.pem", "--http-tls-key=NAME-key.pem")
	}
	words := []string{"serve", "--node-id", "NAME", "--data-dir", "DATA_DIR", "--join", strings.Join(addresses, ",")}
	serve := dappleCommand(append(words, needs.Flags...)...)
	return p.renderPage("join", joinPage{"export DAPPLE_JOIN_TOKEN=" + token, serve, strings.Contains(serve, "NAME.pem")})
}

// currentValueReaders read, for each action, the current values of the form's fields, which become their defaults.
var currentValueReaders = map[string]func(p *page, settled url.Values) (map[string]string, error){
	"change-subscription": readCurrentSubscription,
	"set-setting":         func(p *page, v url.Values) (map[string]string, error) { return readCurrentSetting(p, v.Get("setting")) },
	"set-permission": func(p *page, v url.Values) (map[string]string, error) {
		return readCurrentSetting(p, "permission/"+v.Get("action"))
	},
}

func readCurrentSetting(p *page, name string) (map[string]string, error) {
	settings, err := getJSON[map[string]string](p, "/cluster/settings")
	return map[string]string{"value": settings[name]}, err
}

func readCurrentSubscription(p *page, settled url.Values) (map[string]string, error) {
	if settled.Get("account") == "" || settled.Get("name") == "" {
		return map[string]string{}, nil
	}
	s, err := getJSON[client.Subscription](p, apiPath("subscriptions", settled.Get("account"), settled.Get("name")))
	present := map[string]string{"filter": s.Filter, "rules": s.Rules}
	if s.Comment != nil {
		present["comment"] = *s.Comment
	}
	return present, err
}

func showSubscriptions(p *page) error {
	p.Title, p.Section, p.Command = "Subscriptions", "rules", dappleCommand("subscription", "list")
	found, err := getList[client.Subscription](p, "/subscriptions", nil)
	if statusOf(err) == http.StatusNotFound { // there are no subscriptions
		err = nil
	}
	return p.renderUnless(err, "subscriptions", found)
}
