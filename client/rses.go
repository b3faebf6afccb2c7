package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"strings"
)

// RSESettings are the properties of a new RSE. Nil fields use the server's defaults.
type RSESettings struct {
	Deterministic *bool  `json:"deterministic,omitempty"`
	Volatile      *bool  `json:"volatile,omitempty"`
	Type          string `json:"rse_type,omitempty"` // DISK or TAPE
	// PathAlgorithm names the algorithm that computes the paths of new copies, such as
	// PathsByScope.
	PathAlgorithm string `json:"lfn2pfn_algorithm,omitempty"`
}

// Path algorithms that produce readable paths, so that people can browse the storage.
const (
	// PathsByScope gives SCOPE:NAME the path SCOPE/NAME.
	PathsByScope = "identity"
	// PathsByName gives SCOPE:NAME the path NAME. Use it at a non-deterministic RSE, because the
	// catalogue then refuses a second file with the same path.
	PathsByName = "{name}"
)

// AddRSE adds an RSE.
func (c *Client) AddRSE(ctx context.Context, rse string, settings RSESettings) error {
	if err := c.sendWrite(ctx, http.MethodPost, escapePath("rses", rse), settings); err != nil || settings.PathAlgorithm == "" {
		return err
	}
	attributes, err := c.RSEAttributes(ctx, rse)
	if err == nil && attributes["lfn2pfn_algorithm"] == nil { // Rucio silently ignores PathAlgorithm
		err = fmt.Errorf("the RSE %s was added without its path algorithm: %w", rse, ErrNeedsUpgrade)
	}
	return err
}

// RSE is an item of ListRSEs. If the list was selected by an expression, only the field RSE is set.
type RSE struct {
	RSE           string `json:"rse"`
	ID            string `json:"id"`
	Type          string `json:"rse_type"`
	Deterministic bool   `json:"deterministic"`
	Volatile      bool   `json:"volatile"`
	// Readable, Writable and Deletable report which operations are enabled.
	Readable  bool `json:"availability_read"`
	Writable  bool `json:"availability_write"`
	Deletable bool `json:"availability_delete"`
	// StagingArea is set for an RSE that holds files only temporarily, while they are in transit.
	StagingArea bool `json:"staging_area"`
	// MissingSpace is the number of bytes by which the RSE's free space falls short of
	// MinFreeSpace, or -1 if the free space is unknown. It is nil if the RSE does not have that
	// limit.
	MissingSpace *int64 `json:"missing_space,omitempty"`
	// Away is set if the marker file that identifies the RSE's storage is missing, for example because the disk is
	// unmounted. It is set only in the list of all RSEs.
	Away bool `json:"away,omitempty"`
	// RSEPlace is the RSE's location. It is set only in the list of all RSEs.
	RSEPlace
}

// RSEPlace is the geographic location of an RSE. Unknown fields are nil.
type RSEPlace struct {
	City        *string  `json:"city"`
	RegionCode  *string  `json:"region_code"`
	CountryName *string  `json:"country_name"`
	Continent   *string  `json:"continent"`
	TimeZone    *string  `json:"time_zone"`
	Longitude   *float64 `json:"longitude"`
	Latitude    *float64 `json:"latitude"`
}

// ListRSEs lists the RSEs that match an expression. An empty expression lists all RSEs.
func (c *Client) ListRSEs(ctx context.Context, expression string) iter.Seq2[RSE, error] {
	r := request{method: http.MethodGet, path: "/rses"}
	if expression != "" {
		r.query = url.Values{"expression": {expression}}
	}
	return streamLines[RSE](ctx, c, r)
}

// SetRSEAttribute sets an attribute to a string, number or boolean.
func (c *Client) SetRSEAttribute(ctx context.Context, rse, key string, value any) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("rses", rse, "attr", key), map[string]any{"value": value})
}

// DeleteRSEAttribute deletes an attribute.
func (c *Client) DeleteRSEAttribute(ctx context.Context, rse, key string) error {
	return c.sendWrite(ctx, http.MethodDelete, escapePath("rses", rse, "attr", key), nil)
}

// RSEAttributes returns the attributes of an RSE. They include the RSE's own name, with the value
// true. Numbers have the type json.Number.
func (c *Client) RSEAttributes(ctx context.Context, rse string) (attributes map[string]any, err error) {
	return attributes, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("rses", rse, "attr")}, &attributes)
}

// Priorities ranks a protocol for each operation: 1 is tried first, and 0 disables the operation.
type Priorities struct {
	Read   int `json:"read"`
	Write  int `json:"write"`
	Delete int `json:"delete"`
}

// Protocol is a way to reach an RSE.
type Protocol struct {
	Scheme   string `json:"scheme"`
	Hostname string `json:"hostname"`
	Port     int    `json:"port"`
	// WebService is the part of an SRM's PFNs that precedes the prefix, such as
	// /srm/managerv2?SFN=.
	WebService string     `json:"web_service_path,omitempty"`
	Prefix     string     `json:"prefix"`
	Impl       string     `json:"impl"`
	LAN        Priorities `json:"lan"`
	WAN        Priorities `json:"wan"`
}

func (p *Protocol) requestBody() map[string]any {
	body := map[string]any{
		"hostname": p.Hostname, "port": p.Port, "prefix": p.Prefix, "impl": p.Impl,
		"domains": map[string]Priorities{"lan": p.LAN, "wan": p.WAN},
	}
	if p.Scheme == "srm" {
		body["extended_attributes"] = map[string]string{"web_service_path": p.WebService}
	}
	return body
}

// ErrLoginInAddress is returned for a protocol whose address contains a user name or a password.
var ErrLoginInAddress = errors.New("the address of a storage cannot have a user name or password, because every account can read it: " +
	"leave them out; a mover takes its login from --storage-password-folder")

// AddProtocol adds a protocol to an RSE.
func (c *Client) AddProtocol(ctx context.Context, rse string, p Protocol) error {
	if login, _, found := strings.Cut(p.Hostname, "@"); found && strings.Contains(login, ":") {
		return ErrLoginInAddress
	}
	return c.sendWrite(ctx, http.MethodPost, escapePath("rses", rse, "protocols", p.Scheme), p.requestBody())
}

// RSEDetails are the settings of one RSE with its protocols.
type RSEDetails struct {
	RSE
	Protocols []Protocol `json:"protocols"`
	// ExtendedAttributes merges the extended attributes of all protocols. If several protocols have
	// the same key, the last one wins.
	ExtendedAttributes map[string]any `json:"-"`
}

// GetRSE returns an RSE.
func (c *Client) GetRSE(ctx context.Context, rse string) (RSEDetails, error) {
	var answer struct {
		RSE
		Protocols []struct {
			Protocol
			Domains  struct{ LAN, WAN Priorities }
			Extended json.RawMessage `json:"extended_attributes"`
		}
	}
	err := c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("rses", rse)}, &answer)
	details := RSEDetails{RSE: answer.RSE, Protocols: make([]Protocol, len(answer.Protocols)), ExtendedAttributes: map[string]any{}}
	for i, p := range answer.Protocols {
		details.Protocols[i] = p.Protocol
		details.Protocols[i].LAN, details.Protocols[i].WAN = p.Domains.LAN, p.Domains.WAN
		var extended map[string]any // a protocol's extended attributes may be any JSON value; use them only if they are an object
		if json.Unmarshal(p.Extended, &extended) == nil {
			details.Protocols[i].WebService, _ = extended["web_service_path"].(string)
			maps.Copy(details.ExtendedAttributes, extended)
		}
	}
	return details, err
}

// Usage is the space of an RSE as one source reports it. The source "rucio" is the catalogue
// itself. Values that the source does not report are nil.
type Usage struct {
	Source string  `json:"source"`
	Used   *uint64 `json:"used"` // used space in bytes
	Free   *uint64 `json:"free"` // free space in bytes
	Files  *uint64 `json:"files"`
}

// RSEUsage lists the usage of an RSE by source.
func (c *Client) RSEUsage(ctx context.Context, rse string) iter.Seq2[Usage, error] {
	return streamLines[Usage](ctx, c, request{method: http.MethodGet, path: escapePath("rses", rse, "usage")})
}
