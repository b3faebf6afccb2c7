package client

import (
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// Rule is a replication rule.
type Rule struct {
	ID      string `json:"id"`
	Account string `json:"account"`
	Scope   string `json:"scope"`
	Name    string `json:"name"`
	DIDType string `json:"did_type"`
	// State is OK, REPLICATING, STUCK, SUSPENDED, WAITING_APPROVAL or INJECT. Error says why a rule is
	// stuck.
	State         string  `json:"state"`
	Error         *string `json:"error"`
	RSEExpression string  `json:"rse_expression"`
	Copies        int     `json:"copies"`
	Grouping      string  `json:"grouping"`
	Activity      string  `json:"activity"`
	Comment       *string `json:"comments"`
	Locked        bool    `json:"locked"`
	// Weight names the RSE attribute that weights the choice of RSEs. SourceExpression selects the
	// RSEs that copies may come from.
	Weight           *string `json:"weight"`
	SourceExpression *string `json:"source_replica_expression"`
	PurgeReplicas    bool    `json:"purge_replicas"`
	// Notification determines when the account is notified about the rule: YES, NO, CLOSE or
	// PROGRESS.
	Notification string `json:"notification"`
	// IgnoreAvailability is set if the rule may use RSEs that are closed for writing.
	IgnoreAvailability bool `json:"ignore_availability"`
	// CreatedAt is the creation time, in the API's time format.
	CreatedAt string `json:"created_at"`
	// ExpiresAt is the expiry time in the API's time format, or nil if the rule never expires.
	ExpiresAt *string `json:"expires_at"`
	// ChildID is the rule that must be satisfied before this one can expire, or nil.
	ChildID *string `json:"child_rule_id"`
	// LocksOK, LocksReplicating and LocksStuck count the locks on replicas.
	LocksOK          int64 `json:"locks_ok_cnt"`
	LocksReplicating int64 `json:"locks_replicating_cnt"`
	LocksStuck       int64 `json:"locks_stuck_cnt"`
	// Bytes is the size of the rule's DID, and is set only in listings of rules. It is nil for a collection that
	// was never closed.
	Bytes *uint64 `json:"bytes"`
}

// NewRule describes a rule to add. Empty fields use the server's defaults.
type NewRule struct {
	Copies        int
	RSEExpression string
	// Account is the owner. If it is empty, the client's account owns the rule.
	Account string
	// Lifetime is the time until the rule expires. With 0, it never expires.
	Lifetime time.Duration
	// Grouping determines which files must be at the same RSEs: ALL, DATASET or NONE.
	Grouping string
	// Weight names the RSE attribute that weights the choice of RSEs.
	Weight string
	// SourceExpression selects the RSEs that copies may come from.
	SourceExpression string
	Activity         string
	Comment          string
	// Notify determines when the account is notified: Y when the rule is satisfied, C when the
	// collection is closed too, P for progress, or N for never.
	Notify string
	// Locked prevents the rule from expiring.
	Locked bool
	// PurgeReplicas lets movers delete the replicas as soon as the rule is removed.
	PurgeReplicas bool
	// IgnoreAvailability lets the rule use RSEs that are closed for writing.
	IgnoreAvailability bool
	// AskApproval makes a rule that waits until an admin approves it.
	AskApproval bool
}

func (n *NewRule) requestBody() map[string]any {
	body := map[string]any{"account": nil, "copies": n.Copies, "rse_expression": n.RSEExpression}
	for key, value := range map[string]string{
		"account": n.Account, "grouping": n.Grouping, "weight": n.Weight, "source_replica_expression": n.SourceExpression,
		"activity": n.Activity, "comment": n.Comment, "notify": n.Notify,
	} {
		if value != "" {
			body[key] = value
		}
	}
	for key, value := range map[string]bool{
		"locked": n.Locked, "purge_replicas": n.PurgeReplicas, "ignore_availability": n.IgnoreAvailability,
		"ask_approval": n.AskApproval,
	} {
		if value {
			body[key] = true
		}
	}
	if n.Lifetime != 0 {
		body["lifetime"] = n.Lifetime.Seconds()
	}
	return body
}

// AddRules atomically adds the same rule to each DID, and returns the ids in the order of the DIDs.
func (c *Client) AddRules(ctx context.Context, dids []DIDName, rule NewRule) (ids []string, err error) {
	body := rule.requestBody()
	body["dids"] = dids
	return ids, c.callJSON(ctx, request{method: http.MethodPost, path: escapePath("rules"), body: body}, &ids)
}

// GetRule returns a rule.
func (c *Client) GetRule(ctx context.Context, id string) (rule Rule, err error) {
	return rule, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("rules", id)}, &rule)
}

// StuckCopy is a copy that a rule needs but cannot get.
type StuckCopy struct {
	Scope string `json:"scope"`
	Name  string `json:"name"`
	RSE   string `json:"rse"`
	// Since is the time at which the copy became stuck, Reason is the cause, and Help suggests a
	// fix.
	Since  string `json:"since"`
	Reason string `json:"reason"`
	Help   string `json:"help"`
}

// WhyStuck returns the stuck copies of a rule, each with its current cause. The parameter copies limits their
// number.
func (c *Client) WhyStuck(ctx context.Context, id string, copies int) ([]StuckCopy, error) {
	var answer struct{ Transfers []StuckCopy }
	query := url.Values{"reasons": {strconv.Itoa(copies)}}
	return answer.Transfers, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("rules", id, "analysis"), query: query}, &answer)
}

// RuleObstacles explains why no mover has attempted the waiting copies of a rule, for example
// because no mover can reach the source.
func (c *Client) RuleObstacles(ctx context.Context, id string) ([]string, error) {
	var answer struct {
		Obstacles []string `json:"obstacles"`
	}
	// Only the obstacles are needed, so limit the response's list of stuck copies to one.
	query := url.Values{"reasons": {"1"}}
	return answer.Obstacles, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("rules", id, "analysis"), query: query}, &answer)
}

// ListRules lists the rules that match all filters. The keys are the API's fields of a rule, such
// as account or state.
func (c *Client) ListRules(ctx context.Context, filters map[string]string) iter.Seq2[Rule, error] {
	query := url.Values{}
	for key, value := range filters {
		query.Set(key, value)
	}
	return streamLines[Rule](ctx, c, request{method: http.MethodGet, path: escapePath("rules"), query: query})
}

// RulesKeeping lists the rules that keep a file: the rules on the file itself, and those on the
// collections that contain it.
func (c *Client) RulesKeeping(ctx context.Context, file DIDName) iter.Seq2[Rule, error] {
	return streamLines[Rule](ctx, c, request{method: http.MethodGet, path: escapePath("dids", file.Scope, file.Name, "associated_rules")})
}

// RulesOf lists the rules of a DID itself, not those of collections above it.
func (c *Client) RulesOf(ctx context.Context, did DIDName) iter.Seq2[Rule, error] {
	return streamLines[Rule](ctx, c, request{method: http.MethodGet, path: escapePath("dids", did.Scope, did.Name, "rules")})
}

// RuleUpdate holds changes to a rule. Nil fields are left unchanged.
type RuleUpdate struct {
	// Lifetime is the remaining lifetime of the rule. Endless removes its expiry.
	Lifetime *time.Duration
	Endless  bool
	Locked   *bool
	Comment  *string
	Account  *string
	Activity *string
	// Priority is the priority of the transfers that the rule requests.
	Priority *uint32
	// SourceExpression selects the RSEs that copies may come from. An empty string allows all RSEs.
	SourceExpression *string
	PurgeReplicas    *bool
	// CreatedAt is the original creation time of a migrated rule, in the API's time format. Only
	// admins can set it.
	CreatedAt *string
	// Boost retries a stuck rule immediately.
	Boost bool
}

// MarshalJSON encodes the options in the API's format.
func (u RuleUpdate) MarshalJSON() ([]byte, error) {
	options := map[string]any{}
	addIfSet(options, "locked", u.Locked)
	addIfSet(options, "comment", u.Comment)
	addIfSet(options, "account", u.Account)
	addIfSet(options, "activity", u.Activity)
	addIfSet(options, "priority", u.Priority)
	addIfSet(options, "source_replica_expression", u.SourceExpression)
	addIfSet(options, "purge_replicas", u.PurgeReplicas)
	addIfSet(options, "created_at", u.CreatedAt)
	if u.Lifetime != nil {
		options["lifetime"] = u.Lifetime.Seconds()
	} else if u.Endless {
		options["lifetime"] = nil
	}
	if u.Boost {
		options["boost_rule"] = true
	}
	return json.Marshal(options)
}

func addIfSet[T any](options map[string]any, key string, value *T) {
	if value != nil {
		options[key] = *value
	}
}

// PastRule is a past state of a rule, which may since have been removed.
type PastRule struct {
	RuleID        string `json:"rule_id"`
	Account       string `json:"account"`
	State         string `json:"state"`
	RSEExpression string `json:"rse_expression"`
	UpdatedAt     string `json:"updated_at"`
}

// RuleHistory lists the past states of the rules of a DID.
func (c *Client) RuleHistory(ctx context.Context, did DIDName) iter.Seq2[PastRule, error] {
	return streamLines[PastRule](ctx, c, request{method: http.MethodGet, path: escapePath("rules", did.Scope, did.Name, "history")})
}

// UpdateRule changes options of a rule.
func (c *Client) UpdateRule(ctx context.Context, id string, update RuleUpdate) error {
	return c.sendWrite(ctx, http.MethodPut, escapePath("rules", id), map[string]any{"options": update})
}

// JudgeRule approves or denies a rule that is waiting for approval. A denied rule is removed
// immediately, and its history keeps the reason.
func (c *Client) JudgeRule(ctx context.Context, id string, approve bool, reason string) error {
	options := map[string]any{"approve": approve}
	if reason != "" {
		options["comment"] = reason
	}
	return c.sendWrite(ctx, http.MethodPut, escapePath("rules", id), map[string]any{"options": options})
}

// DeleteRule makes a rule expire within an hour. With purge, movers can then immediately delete the
// replicas that no other rule locks.
func (c *Client) DeleteRule(ctx context.Context, id string, purge bool) error {
	body := map[string]bool{}
	if purge {
		body["purge_replicas"] = true
	}
	return c.sendWrite(ctx, http.MethodDelete, escapePath("rules", id), body)
}

// MoveRule adds the same rule for other RSEs and returns its id. The old rule expires when the new
// one is satisfied.
func (c *Client) MoveRule(ctx context.Context, id, rseExpression string) (successor string, err error) {
	body := map[string]string{"rse_expression": rseExpression}
	return successor, c.callJSON(ctx, request{method: http.MethodPost, path: escapePath("rules", id, "move"), body: body}, &successor)
}

// ReduceRule replaces a satisfied rule with one that has fewer copies, and returns the new id. The
// optional expression exclude selects RSEs that the new rule must not use.
func (c *Client) ReduceRule(ctx context.Context, id string, copies int, exclude string) (successor string, err error) {
	body := map[string]any{"copies": copies}
	if exclude != "" {
		body["exclude_expression"] = exclude
	}
	return successor, c.callJSON(ctx, request{method: http.MethodPost, path: escapePath("rules", id, "reduce"), body: body}, &successor)
}

// Lock is the lock of a rule on a replica.
type Lock struct {
	Scope  string `json:"scope"`
	Name   string `json:"name"`
	RSE    string `json:"rse"`
	RSEID  string `json:"rse_id"`
	State  string `json:"state"` // OK, REPLICATING or STUCK
	RuleID string `json:"rule_id"`
}

// LocksOf lists the locks of a rule on replicas.
func (c *Client) LocksOf(ctx context.Context, ruleID string) iter.Seq2[Lock, error] {
	return streamLines[Lock](ctx, c, request{method: http.MethodGet, path: escapePath("rules", ruleID, "locks")})
}

// Neighbour is a rule that locks some of the same files as another rule. Files counts those files at one RSE.
type Neighbour struct {
	RuleID string `json:"rule_id"`
	RSE    string `json:"rse"`
	Files  uint64 `json:"files"`
}

// RuleNeighbours returns the rules that lock any of a rule's files, with their RSEs. The result
// includes the rule itself.
func (c *Client) RuleNeighbours(ctx context.Context, ruleID string) (all []Neighbour, err error) {
	return all, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("rules", ruleID, "neighbours")}, &all)
}

// DatasetLocks lists the locks on a dataset.
func (c *Client) DatasetLocks(ctx context.Context, dataset DIDName) iter.Seq2[Lock, error] {
	return streamLines[Lock](ctx, c, request{
		method: http.MethodGet, path: escapePath("locks", dataset.Scope, dataset.Name), query: url.Values{"did_type": {"dataset"}},
	})
}

// DatasetLocksBelow lists the locks on all datasets in a container. Given a dataset, it lists the locks on that
// dataset.
func (c *Client) DatasetLocksBelow(ctx context.Context, collection DIDName) iter.Seq2[Lock, error] {
	return streamLines[Lock](ctx, c, request{
		method: http.MethodPost, path: "/locks/bulk_locks_for_dids", body: map[string]any{"dids": []DIDName{collection}}, reads: true,
	})
}

// RulesOfFile lists the rules that lock a file, including the rules of collections that contain it.
func (c *Client) RulesOfFile(ctx context.Context, file DIDName) iter.Seq2[Rule, error] {
	return streamLines[Rule](ctx, c, request{method: http.MethodGet, path: escapePath("dids", file.Scope, file.Name, "associated_rules")})
}
