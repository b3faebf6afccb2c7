package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
	"time"
)

// Declaration records that a replica is or was bad, suspicious or temporarily unavailable.
type Declaration struct {
	Scope     string `json:"scope"`
	Name      string `json:"name"`
	RSE       string `json:"rse"`
	State     string `json:"state"`
	CreatedAt string `json:"created_at"` // in the API's time format
	// Account made the declaration, and Reason explains it. Both are set only with DeclarationQuery.Details.
	Account string  `json:"account,omitempty"`
	Reason  *string `json:"reason,omitempty"`
	// Verdict says whether the replica is a good copy now. It is set only with DeclarationQuery.Open.
	Verdict Verdict `json:"verdict,omitempty"`
}

// DeclarationQuery selects which declarations of bad, suspicious or temporarily unavailable replicas to list.
type DeclarationQuery struct {
	// State is the letter of the declarations' state: B for BAD, S for SUSPICIOUS.
	State string
	// RSE is the name of an RSE, or empty for all RSEs.
	RSE string
	// File selects the declarations about one file, unless File.Name is empty.
	File DIDName
	// Since omits declarations from before this time.
	Since time.Time
	// Details requests the account and reason of each declaration. Rucio does not support it.
	Details bool
	// Open selects the declarations about replicas that are still suspected of damage, or whose stored file was
	// edited after its registration. It omits reports from accounts that are not trusted with the file.
	Open bool
}

// ListDeclarations lists declarations about replicas, including replicas that have since been
// deleted.
func (c *Client) ListDeclarations(ctx context.Context, q DeclarationQuery) iter.Seq2[Declaration, error] {
	query := url.Values{"state": {q.State}}
	if q.RSE != "" {
		query.Set("rse", q.RSE)
	}
	if q.File.Name != "" {
		query.Set("scope", q.File.Scope)
		query.Set("name", q.File.Name)
	}
	if !q.Since.IsZero() {
		query.Set("younger_than", q.Since.UTC().Format("2006-01-02T15:04:05.000000"))
	}
	if q.Details {
		query.Set("long", "true")
	}
	if q.Open {
		query.Set("open", "true")
	}
	return streamLines[Declaration](ctx, c, request{method: http.MethodGet, path: "/replicas/bad/states", query: query})
}

// DeclarationSummary counts the declarations of one day about replicas at one RSE with the same reason.
type DeclarationSummary struct {
	RSE    string  `json:"rse"`
	Day    string  `json:"created_at"` // the start of the day, in the API's time format
	Reason *string `json:"reason"`
	// Bad and Suspicious count the declarations in these states.
	Bad        int `json:"BAD"`
	Suspicious int `json:"SUSPICIOUS"`
}

// SummarizeDeclarations counts the declarations of replicas as bad or suspicious, by day, RSE and reason.
func (c *Client) SummarizeDeclarations(ctx context.Context) iter.Seq2[DeclarationSummary, error] {
	return streamLines[DeclarationSummary](ctx, c, request{method: http.MethodGet, path: "/replicas/bad/summary"})
}

// DeclareSuspicious declares replicas suspicious by their PFNs. It returns the PFNs that could not
// be declared, by RSE.
func (c *Client) DeclareSuspicious(ctx context.Context, pfns []string, reason string) (not map[string][]string, err error) {
	return not, c.callJSON(ctx, request{
		method: http.MethodPost, path: "/replicas/suspicious", body: map[string]any{"pfns": pfns, "reason": reason},
	}, &not)
}

// DeclareSuspiciousAt declares the replicas of files at an RSE suspicious. It returns the replicas
// that could not be declared, by RSE. Each call counts as a new report, even for a replica that was
// declared before.
func (c *Client) DeclareSuspiciousAt(ctx context.Context, rse string, files []DIDName, reason string) (not map[string][]string, err error) {
	replicas := make([]map[string]string, len(files))
	for i, file := range files {
		replicas[i] = map[string]string{"scope": file.Scope, "name": file.Name, "rse": rse}
	}
	return not, c.callJSON(ctx, request{
		method: http.MethodPost, path: "/replicas/suspicious", body: map[string]any{"pfns": replicas, "reason": reason},
	}, &not)
}

// DeclareBad declares replicas bad by their PFNs. It returns the PFNs that could not be declared,
// by RSE.
func (c *Client) DeclareBad(ctx context.Context, pfns []string, reason string) (not map[string][]string, err error) {
	return not, c.callJSON(ctx, request{
		method: http.MethodPost, path: "/replicas/bad", body: map[string]any{"replicas": pfns, "reason": reason},
	}, &not)
}

// DeclareBadAt declares the replicas of files at an RSE bad. It returns the replicas that could not
// be declared, each with the reason.
func (c *Client) DeclareBadAt(ctx context.Context, rse string, files []DIDName, reason string) (not []string, err error) {
	return not, c.callJSON(ctx, request{
		method: http.MethodPost, path: "/replicas/bad/dids", body: map[string]any{"rse": rse, "dids": files, "reason": reason},
	}, &not)
}

// DamagedReplica is a replica whose stored file does not match the catalogue.
type DamagedReplica struct {
	RSE   string `json:"rse"`
	Scope string `json:"scope"`
	Name  string `json:"name"`
	// IfVersion is the version that the replica had when it was read, or 0 for any version. A
	// mismatch causes ErrVersion.
	IfVersion uint64 `json:"if_version,omitempty"`
	// Reason describes the damage in up to 255 characters.
	Reason string `json:"reason"`
}

// DeclareDamaged declares a replica bad after it was read and found damaged. It requires root or an
// admin. If the replica is the file's only readable copy, it is kept and declared SUSPICIOUS
// instead. The returned state reports which happened. DeclareDamaged returns ErrBlocked if too many
// replicas at the RSE were declared recently.
func (c *Client) DeclareDamaged(ctx context.Context, r DamagedReplica) (state string, err error) {
	var answer struct {
		State string `json:"state"`
	}
	err = c.callJSON(ctx, request{method: http.MethodPost, path: "/replicas/damaged", body: r}, &answer)
	return answer.State, err
}
