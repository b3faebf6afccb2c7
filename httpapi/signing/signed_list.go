package signing

import (
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// List signs the PFNs in one list of replicas, for reading. It is not safe for concurrent use.
type List struct {
	signer  Signer
	req     *edge.Request
	v       kv.View
	seconds int
	// stores caches the signing key of each RSE with the attribute sign_url that has occurred in the list so far.
	// An entry is nil if that RSE's PFNs stay unsigned.
	stores map[uint32]*listedStore
}

type listedStore struct {
	service string
	key     storeKey
}

// List returns a signer for one list of replicas. seconds is the maximum lifetime of its signatures. With 0 seconds
// or without keys, it signs nothing.
func (s Signer) List(req *edge.Request, v kv.View, seconds int64) List {
	return List{signer: s, req: req, v: v, seconds: int(min(max(seconds, 0), maxSeconds))}
}

// Enabled reports whether URL signing is on for this replica list: keys are configured, and the lifetime of
// signatures is above 0.
func (l *List) Enabled() bool { return l.seconds > 0 && l.signer.Keys != "" }

// Sign returns the signed form of an https PFN at an RSE with the attribute sign_url, if the account
// may sign there. It returns any other PFN unchanged: a list does not fail because of one RSE.
func (l *List) Sign(element *rse.RSE, pfn string) string {
	// A PFN with a query refers to a file inside an archive, which object stores cannot serve.
	if strings.Contains(pfn, "?") {
		return pfn
	}
	return l.SignWhole(element, pfn)
}

// SignWhole returns the signed form of an https PFN at an RSE that signs URLs, or else the PFN unchanged. It
// treats a ? as part of the path, whereas Sign leaves such a PFN unsigned.
func (l *List) SignWhole(element *rse.RSE, pfn string) string {
	rest, isHTTPS := strings.CutPrefix(pfn, "https://")
	if !isHTTPS {
		return pfn
	}
	store := l.storeOf(element)
	if store == nil {
		return pfn
	}
	// Split the PFN without url.Parse, because its path is literal text, not percent-encoded.
	host, path, _ := strings.Cut(rest, "/")
	object := &url.URL{Scheme: "https", Host: strings.TrimSuffix(host, ":443"), Path: "/" + path}
	if !namesAFile(element, object.Path) {
		return pfn
	}
	signed, err := store.key.signObjectURL(store.service, http.MethodGet, object, l.seconds)
	if err != nil {
		l.stores[element.ID] = nil
		l.logUnsigned(element, err)
		return pfn
	}
	return signed
}

func (l *List) storeOf(element *rse.RSE) *listedStore {
	service, wanted := element.Attribute(rse.AttributeSignURL)
	if !wanted || service == "" || service == "false" {
		return nil
	}
	store, known := l.stores[element.ID]
	if known {
		return store
	}
	store, err := l.prepareStore(element, service)
	if err != nil && command.CodeOf(err) != command.CodeAccessDenied {
		l.logUnsigned(element, err)
	}
	if l.stores == nil {
		l.stores = map[uint32]*listedStore{}
	}
	l.stores[element.ID] = store
	return store
}

// prepareStore prepares signing URLs for the object store behind an RSE. It checks the account's permission and
// this node's clock, and loads the RSE's signing key. It runs once per replica list and RSE.
func (l *List) prepareStore(element *rse.RSE, service string) (*listedStore, error) {
	if err := account.AuthorizeOn(l.v, l.req.Issuer(), account.ActionSignURL, element, element.Name); err != nil {
		return nil, err
	}
	if !slices.Contains(services[:], service) {
		return nil, command.Errorf(command.CodeInvalidValue, "the attribute sign_url must be gcs, s3 or swift, not '%.64s'", service)
	}
	// Refuse to sign if this node's clock is wrong, because the signature's expiry is computed from it.
	if _, err := l.req.Shared.CheckTime(); err != nil {
		return nil, err
	}
	key, err := l.signer.keyOf(element)
	if err != nil {
		return nil, err
	}
	l.req.Audit("SignURL", "ok", 0, map[string]string{"rse": element.Name, "operation": "read"})
	return &listedStore{service: service, key: key}, nil
}

func (l *List) logUnsigned(element *rse.RSE, err error) {
	l.req.Logger().Warn("a list of replicas has unsigned PFNs", slog.String("rse", element.Name), slog.Any("error", err))
}
