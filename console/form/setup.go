package form

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/internal/units"
)

var addressField = Field{
	Name: "address", Label: "Address", Help: "SCHEME://HOST:PORT/PREFIX", Required: true, Example: "davs://se.example.org:443/data",
}

// setupActions set up a catalogue: RSEs, accounts, scopes, quotas and collections.
var setupActions = map[string]Action{
	"add-rse": {
		Title: "New RSE", Button: "Add RSE",
		Explain: "An RSE is a storage location for files. Clients reach it once its page has an address.",
		Fields: []Field{
			{Name: "name", Label: "Name", Help: "Capital letters, digits, _ and -", Required: true},
			{Name: "type", Label: "Type", Choices: []string{"DISK", "TAPE"}},
			{
				Name: "paths", Label: "Paths of files", Choices: []string{"computed", "own"}, Default: "computed",
				Help: "Computed from the names, or the own paths of files that are already there. The latter is a non-deterministic RSE.",
			},
			{
				Name: "keep", Label: "Keep last copies", Choices: []string{"default", "yes", "no"}, Default: "default", ForStorage: true,
				Help: "By default, a last copy stays in the trash unless a user has deleted its file. " +
					"With Yes, it stays until you empty it. Choose No for scratch space and caches.",
			},
		},
		Said: "{name} is added.", Shows: "rses/{name}",
		Command: func(v url.Values) []string {
			words := []string{"rse", "add", v.Get("name"), "--type", v.Get("type")}
			if v.Get("paths") == "own" {
				words = append(words, "--non-deterministic")
			}
			switch v.Get("keep") {
			case "yes":
				words = append(words, "--keep-last-copies")
			case "no":
				words = append(words, "--no-keep-last-copies")
			}
			return words
		},
		Request: func(v url.Values) (Request, error) {
			return Request{http.MethodPost, Path("rses", v.Get("name")), map[string]any{"rse_type": v.Get("type"), "deterministic": v.Get("paths") != "own"}}, nil
		},
		Then: func(v url.Values) []Request {
			keep := v.Get("keep")
			if keep != "yes" && keep != "no" {
				return nil
			}
			return []Request{{http.MethodPost, Path("rses", v.Get("name"), "attr", rseattr.KeepLastCopies), map[string]any{"value": keep == "yes"}}}
		},
	},
	"add-protocol": {
		Title: "Add an address", Button: "Add address",
		Explain: "Clients reach {rse} at this address, for reads, writes and deletions.",
		Fields:  []Field{rseField, addressField},
		Said:    "{rse} is at {address}.",
		Command: func(v url.Values) []string { return []string{"rse", "protocol", v.Get("rse"), v.Get("address")} },
		Request: protocolRequest,
	},
	"delete-protocol": {
		Title: "Remove an address", Button: "Remove address", Danger: true, Said: "{rse} is no longer at {address}.",
		Explain: "Clients no longer reach {rse} at {address}. Its files stay. Without any address, its replicas have no PFN.",
		Fields:  []Field{rseField, addressField},
		Command: func(v url.Values) []string {
			return []string{"rse", "protocol", v.Get("rse"), "--delete", v.Get("address")}
		},
		Request: func(v url.Values) (Request, error) {
			at, port, err := addressIn(v)
			if err != nil {
				return Request{}, err
			}
			path := Path("rses", v.Get("rse"), "protocols", at.Scheme)
			if at.Hostname() != "" { // a URL path cannot have an empty segment, so omit an empty host and its port
				path += Path(hostOf(at), strconv.FormatUint(port, 10))
			}
			return Request{Method: http.MethodDelete, Path: path}, nil
		},
	},
	"add-did": {
		Title: "New dataset", Button: "Add",
		Explain: "Datasets have files, and containers have datasets or containers.",
		Fields: []Field{
			{Name: "did", Label: "Name", Help: "SCOPE:NAME", Required: true, Example: "SCOPE:NAME"},
			{Name: "type", Label: "Type", Choices: []string{"DATASET", "CONTAINER"}},
			{Name: "content", Label: "Content", Kind: "lines", Help: "SCOPE:NAME on each line. More can follow later."},
		},
		Command: func(v url.Values) []string {
			return slices.Concat([]string{"did", "add", "--type", strings.ToLower(v.Get("type")), v.Get("did")}, nonEmptyLines(v.Get("content")))
		},
		Request: newDIDRequest, Said: "{did} is added.", Shows: "dids/{did}",
	},
	"set-writes": {
		Title: "Turn writes {writes}", Button: "Turn writes {writes}",
		Explain:        "While writes to {rse} are off, it accepts no new replicas. What is there stays, and can be read.",
		ExplainStorage: "No rule chooses it, and no copy is made there.",
		Fields:         []Field{rseField, {Name: "writes", Label: "Writes", Choices: []string{"off", "on"}}},
		Said:           "Writes to {rse} are {writes}.",
		Command: func(v url.Values) []string {
			return []string{"rse", "update", v.Get("rse"), map[bool]string{true: "--write", false: "--no-write"}[v.Get("writes") == "on"]}
		},
		Request: func(v url.Values) (Request, error) {
			return Request{http.MethodPut, Path("rses", v.Get("rse")), map[string]bool{"availability_write": v.Get("writes") == "on"}}, nil
		},
	},
	"add-account": {
		Title: "New account", Button: "Add account",
		Explain: "Data and quotas belong to accounts. To let a person log in to an account, add an identity on its page.",
		Fields: []Field{
			{Name: "name", Label: "Name", Required: true},
			{
				Name: "type", Label: "Type", Choices: []string{"USER", "GROUP", "SERVICE", "CONFINED"},
				Help: "A confined account reads only its own and granted scopes, and stays confined. The other types read every scope.",
			},
			{Name: "email", Label: "Email"},
		},
		Said: "{name} is added.", Shows: "accounts/{name}",
		Command: func(v url.Values) []string {
			return withOption([]string{"account", "add", v.Get("name"), "--type", v.Get("type")}, "--email", v.Get("email"))
		},
		Request: func(v url.Values) (Request, error) {
			body := map[string]string{"type": v.Get("type"), "email": v.Get("email")}
			return Request{http.MethodPost, Path("accounts", v.Get("name")), body}, nil
		},
	},
	"add-identity": {
		Title: "Add an identity", Button: "Add identity", Said: "{identity} can log in to {account}.",
		Explain: "A person who logs in with this identity can act as {account}.",
		Fields: []Field{
			{Name: "account", Label: "Account", Required: true, Suggest: "accounts"},
			{Name: "identity", Label: "Identity", Help: "A user name, the subject of a certificate such as /CN=joe, or SUB=..., ISS=... of a token", Required: true},
			{Name: "type", Label: "Type", Choices: []string{"USERPASS", "X509", "OIDC"}},
			{Name: "password", Label: "Password", Kind: "password", Help: "Only a user name needs one."},
			{Name: "email", Label: "Email"},
		},
		Command: func(v url.Values) []string {
			return withOption([]string{"account", "identity", v.Get("account"), v.Get("identity"), "--type", v.Get("type")}, "--email", v.Get("email"))
		},
		Request: identityRequest,
	},
	"delete-identity": {
		Title: "Remove an identity", Button: "Remove identity", Danger: true, Said: "{identity} can no longer log in to {account}.",
		Explain: "{identity} can no longer act as {account}, and its logins to this account end at once. It keeps its other accounts.",
		Fields: []Field{
			{Name: "account", Label: "Account", Required: true, Suggest: "accounts"},
			{Name: "identity", Label: "Identity", Required: true},
			{Name: "type", Label: "Type", Choices: []string{"USERPASS", "X509", "OIDC"}},
		},
		Command: func(v url.Values) []string {
			return []string{"account", "identity", v.Get("account"), "--delete", v.Get("identity"), "--type", v.Get("type")}
		},
		Request: func(v url.Values) (Request, error) {
			body := map[string]string{"identity": v.Get("identity"), "authtype": v.Get("type")}
			return Request{http.MethodDelete, Path("accounts", v.Get("account"), "identities"), body}, nil
		},
	},
	"set-attribute": {
		Title: "Set an attribute", Button: "Set attribute", Said: "{rse} has {key}={value}.",
		Explain:        "Expressions choose RSEs by their attributes. The new value for {rse} takes effect at once.",
		ExplainStorage: "It counts for all copies that rules place from now on.",
		Fields: []Field{
			rseField, {Name: "key", Label: "Key", Required: true, Offered: []string{"site", "country", "tier"}}, {Name: "value", Label: "Value", Required: true},
		},
		Command: func(v url.Values) []string {
			return []string{"rse", "attribute", v.Get("rse"), v.Get("key") + "=" + v.Get("value")}
		},
		Request: func(v url.Values) (Request, error) {
			return Request{http.MethodPost, Path("rses", v.Get("rse"), "attr", v.Get("key")), map[string]string{"value": v.Get("value")}}, nil
		},
	},
	"delete-attribute": {
		Title: "Remove an attribute", Button: "Remove attribute", Danger: true, Said: "{rse} no longer has {key}.",
		Explain: "Expressions that ask for {key} no longer choose {rse}. The copies that are there stay.",
		Fields:  []Field{rseField, {Name: "key", Label: "Key", Required: true}},
		Command: func(v url.Values) []string {
			return []string{"rse", "attribute", v.Get("rse"), "--delete=" + v.Get("key")}
		},
		Request: func(v url.Values) (Request, error) {
			return Request{Method: http.MethodDelete, Path: Path("rses", v.Get("rse"), "attr", v.Get("key"))}, nil
		},
	},
	"delete-distance": {
		Title: "Remove a distance", Button: "Remove distance", Danger: true, Said: "There is no distance from {rse} to {destination}.",
		Explain: "Copies from {rse} to {destination} no longer have a distance. The opposite direction keeps its distance.",
		Fields:  []Field{rseField, {Name: "destination", Label: "To", Required: true, Suggest: "rses"}},
		Command: func(v url.Values) []string {
			return []string{"rse", "distance", v.Get("rse"), v.Get("destination"), "--delete"}
		},
		Request: func(v url.Values) (Request, error) {
			return Request{Method: http.MethodDelete, Path: Path("rses", v.Get("rse"), "distances", v.Get("destination"))}, nil
		},
	},
	"set-distance": {
		Title: "Set a distance", Button: "Set distance", Said: "The distance from {rse} to {destination} is {distance}.", Replaces: true,
		Explain: "Copies come from the nearest RSE that has the file. This distance is for copies from {rse}; the opposite direction has its own.",
		Fields: []Field{
			rseField,
			{Name: "destination", Label: "To", Required: true, Suggest: "rses"},
			{Name: "distance", Label: "Distance", Kind: "number", Default: "1", Required: true},
		},
		Command: func(v url.Values) []string {
			return []string{"rse", "distance", v.Get("rse"), v.Get("destination"), v.Get("distance")}
		},
		Request: func(v url.Values) (Request, error) {
			distance, err := strconv.ParseUint(v.Get("distance"), 10, 31)
			if err != nil {
				return Request{}, Wrong("distance", "Enter a whole number.")
			}
			return Request{http.MethodPost, Path("rses", v.Get("rse"), "distances", v.Get("destination")), map[string]uint64{"distance": distance}}, nil
		},
	},
	"add-scope": {
		Title: "New scope", Button: "Add scope",
		Explain: "A scope is a namespace for data. It belongs to one account.",
		Fields:  []Field{{Name: "name", Label: "Name", Required: true}, {Name: "account", Label: "Account", Required: true, Suggest: "accounts"}},
		Said:    "{name} is added.", Shows: "dids/{name}/",
		Command: func(v url.Values) []string {
			return []string{"scope", "add", v.Get("name"), "--owner", v.Get("account")}
		},
		Request: func(v url.Values) (Request, error) {
			return Request{http.MethodPost, Path("accounts", v.Get("account"), "scopes", v.Get("name")), nil}, nil
		},
	},
	"set-quota": {
		Title: "Set a quota", Button: "Set quota",
		Explain: "A quota limits the space that an account uses at an RSE. If the account uses more already, nothing is deleted.",
		Fields: []Field{
			{Name: "account", Label: "Account", Required: true, Suggest: "accounts"},
			rseField,
			{Name: "bytes", Label: "Size", Help: "Such as 500GB or 10TB, or unlimited", Required: true, Example: "10TB"},
		},
		Said: "{account} may use {bytes} at {rse}.",
		Stored: func(v url.Values) {
			if n, err := units.ParseSize(v.Get("bytes")); err == nil {
				v.Set("bytes", units.FormatSize(n))
			}
		},
		Command: func(v url.Values) []string {
			return []string{"account", "quota", v.Get("account"), v.Get("rse") + "=" + v.Get("bytes")}
		},
		Request: func(v url.Values) (Request, error) {
			bytes := int64(-1)
			if text := v.Get("bytes"); !strings.EqualFold(text, "unlimited") {
				n, err := units.ParseSize(text)
				if err != nil {
					return Request{}, Wrong("bytes", "%v.", err)
				}
				if n > 1<<62 {
					return Request{}, Wrong("bytes", "That size is too large. Enter a smaller one, or unlimited.")
				}
				bytes = int64(n)
			}
			return Request{http.MethodPost, Path("accountlimits", "local", v.Get("account"), v.Get("rse")), map[string]int64{"bytes": bytes}}, nil
		},
	},
}

// identityRequest builds the request that adds an identity to an account.
func identityRequest(v url.Values) (Request, error) {
	body := map[string]string{"identity": v.Get("identity"), "authtype": v.Get("type"), "email": v.Get("email")}
	if v.Get("type") == "USERPASS" {
		if body["password"] = v.Get("password"); body["password"] == "" {
			return Request{}, Wrong("password", "A user name needs a password.")
		}
	}
	return Request{http.MethodPost, Path("accounts", v.Get("account"), "identities"), body}, nil
}

// addressIn parses the form field "address".
func addressIn(v url.Values) (at *url.URL, port uint64, err error) {
	at, err = url.Parse(v.Get("address"))
	if err != nil || at.Scheme == "" || at.Opaque != "" || at.RawQuery != "" {
		return nil, 0, Wrong("address", "Write it as SCHEME://HOST:PORT/PREFIX.")
	}
	if at.User != nil {
		return nil, 0, Wrong("address", "Leave out the user name and password, because every account can read the address. Give them to the mover with --storage-password-folder.")
	}
	if port, err = strconv.ParseUint("0"+at.Port(), 10, 16); err != nil {
		return nil, 0, Wrong("address", "There is no port %s.", at.Port())
	}
	return at, port, nil
}

// protocolRequest builds the request that adds a protocol, which the form takes as a URL, to an RSE.
func protocolRequest(v url.Values) (Request, error) {
	at, port, err := addressIn(v)
	if err != nil {
		return Request{}, err
	}
	on := map[string]int{"read": 1, "write": 1, "delete": 1}
	return Request{http.MethodPost, Path("rses", v.Get("rse"), "protocols", at.Scheme), map[string]any{
		"hostname": hostOf(at), "port": port, "prefix": at.Path, "impl": "rucio.rse.protocols.gfal.Default",
		"domains": map[string]any{"lan": on, "wan": on},
	}}, nil
}

// newDIDRequest builds the request that creates a dataset or container with its contents.
func newDIDRequest(v url.Values) (Request, error) {
	did, err := didIn(v)
	if err != nil {
		return Request{}, err
	}
	items, err := itemsIn(v, "content")
	if err != nil {
		return Request{}, err
	}
	content := []any{}
	for _, line := range items {
		child, whole := DID(line)
		if !whole {
			return Request{}, Wrong("content", "“%s” is not SCOPE:NAME.", line)
		}
		content = append(content, child)
	}
	return Request{http.MethodPost, Path("dids", did["scope"], did["name"]), map[string]any{"type": v.Get("type"), "dids": content}}, nil
}

// hostOf returns the host of an address as a protocol stores it: an IPv6 address keeps its brackets.
func hostOf(at *url.URL) string { return strings.TrimSuffix(at.Host, ":"+at.Port()) }
