package console

import (
	"net/http"
	"net/url"

	"github.com/dapple-catalogue/dapple/client"
)

func showSubscriptions(p *page) error {
	p.Title, p.Section, p.Command = "Subscriptions", "rules", dappleCommand("subscription", "list")
	found, err := getList[client.Subscription](p, "/subscriptions", nil)
	if statusOf(err) == http.StatusNotFound { // there are no subscriptions
		err = nil
	}
	return p.renderUnless(err, "subscriptions", found)
}

func readCurrentSubscription(p *page, settled url.Values) (map[string]string, error) {
	if settled.Get("account") == "" || settled.Get("name") == "" {
		return map[string]string{}, nil
	}
	s, err := p.api().GetSubscription(p.ctx(), settled.Get("account"), settled.Get("name"))
	present := map[string]string{"filter": s.Filter, "rules": s.Rules}
	if s.Comment != nil {
		present["comment"] = *s.Comment
	}
	return present, err
}
