package copycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// maxReasons limits the error message of an upload that finds no usable RSE. It is the maximum number of RSEs
// for which the message says why they were rejected.
const maxReasons = 5

// destination is the RSE of an upload, with the protocol that this host can write by.
type destination struct {
	client.RSEDetails
	attributes map[string]any
	protocol   client.Protocol
}

// keepsCutUploads reports whether an interrupted upload can leave a partial file under the final name. Only WebDAV
// servers do that. It returns false if the RSE is a person's existing folder, whose files were catalogued without
// being moved. A shorter file there may be that person's own, and must not be taken for a partial upload.
func (d *destination) keepsCutUploads() bool {
	return d.protocol.Scheme != "file" && !strings.HasPrefix(d.protocol.Scheme, "s3") && d.attributes[locations.InPlace] != true
}

// candidate is a possible destination of an upload, with the properties by which candidates are ranked.
type candidate struct {
	name                                      string
	hasQuota, hasRoom, inRule, inPlace, short bool
	replaces                                  bool   // set if the upload has --replace, and the RSE suits it
	files                                     uint64 // number of the dataset's files that are available at the RSE
}

// chooseRSE returns the RSE of --rse, or the best one that this host can write to. The choice has no
// random part, so that a second run continues at the same RSE.
func (u *upload) chooseRSE(ctx context.Context) (*destination, error) {
	me, err := u.api.Whoami(ctx)
	if err != nil {
		return nil, err
	}
	u.account = me.Account
	if u.RSE != "" {
		to, unusable, err := u.examineRSE(ctx, u.RSE)
		if unusable != "" {
			err = fmt.Errorf("cannot upload to %s: %s", u.RSE, unusable)
		}
		return to, err
	}
	candidates, err := u.listCandidates(ctx)
	if err != nil {
		return nil, err
	}
	if len(candidates) == 0 {
		return nil, errors.New("no RSE with disks is open for writing: add one with dapple rse add NAME PATH-OR-URL, or name one with --rse")
	}
	var reasons []string
	for _, c := range candidates {
		to, unusable, err := u.examineRSE(ctx, c.name)
		if to != nil && c.files == 0 && locations.IsForOthers(to.attributes, u.dataset.Scope) {
			unusable = "it is a catalogued folder of other scopes; to write there all the same, add --rse " + c.name
		}
		if unusable == "" {
			if candidates[0].hasQuota && !c.hasQuota && len(u.passedOver) == 0 { // a refusal here would hide the cause
				u.passedOver = append(u.passedOver, errors.New("cannot upload to "+reasons[0]))
			}
			return to, err
		}
		if !c.hasQuota {
			unusable += "; " + u.account + " also has no quota there"
		}
		if len(reasons) < maxReasons {
			reasons = append(reasons, c.name+": "+unusable)
		}
	}
	return nil, fmt.Errorf("no RSE can take the upload:\n  %s", strings.Join(reasons, "\n  "))
}

// listCandidates returns the disk RSEs that are open for reading and writing, the best destination first.
func (u *upload) listCandidates(ctx context.Context) ([]*candidate, error) {
	var all []*candidate
	byName := map[string]*candidate{}
	for r, err := range u.api.ListRSEs(ctx, "") {
		if err != nil {
			return nil, err
		}
		byName[r.RSE] = &candidate{name: r.RSE, short: r.MissingSpace != nil && *r.MissingSpace > 0, replaces: u.Replace && !r.Deterministic && r.Deletable}
		if r.Writable && r.Readable && !r.Volatile && !r.StagingArea && r.Type != "TAPE" {
			all = append(all, byName[r.RSE])
		}
	}
	if err := u.rateCandidates(ctx, func(rse string) *candidate { return cmp.Or(byName[rse], &candidate{}) }); err != nil {
		return nil, err
	}
	first := func(a, b bool) int { return strings.Compare(strconv.FormatBool(b), strconv.FormatBool(a)) }
	slices.SortFunc(all, func(a, b *candidate) int {
		return cmp.Or(first(a.hasQuota, b.hasQuota), first(a.inRule, b.inRule), first(a.replaces, b.replaces), first(a.hasRoom, b.hasRoom),
			first(!a.short, !b.short), first(!a.inPlace, !b.inPlace), cmp.Compare(b.files, a.files), cmp.Compare(a.name, b.name))
	})
	return all, nil
}

func (u *upload) rateCandidates(ctx context.Context, of func(rse string) *candidate) error {
	for usage, err := range u.api.AccountUsage(ctx, u.account, "") {
		if err != nil {
			return err
		}
		c := of(usage.RSE)
		c.hasQuota, c.hasRoom = usage.Limit != 0, usage.Limit < 0 || int64(usage.Limit) > usage.Bytes+usage.Unlocked
	}
	inPlace, err := u.resolveExpression(ctx, locations.InPlace+"=true")
	if err != nil {
		return err
	}
	for _, rse := range inPlace {
		of(rse).inPlace, of(rse).replaces = true, false
	}
	ruled, err := u.rulesByRSE(ctx)
	if err != nil {
		return err
	}
	for rse := range ruled {
		of(rse).inRule = true
	}
	for at, err := range u.api.DatasetReplicas(ctx, []client.DIDName{u.dataset}) {
		if err != nil {
			return unlessNotFound(err)
		}
		of(at.RSE).files = at.AvailableFiles
	}
	return nil
}

func unlessNotFound(err error) error {
	if errors.Is(err, client.ErrNotFound) {
		return nil
	}
	return err
}

// resolveExpression returns the RSEs of an expression, which may be none.
func (u *upload) resolveExpression(ctx context.Context, expression string) (rses []string, err error) {
	for r, err := range u.api.ListRSEs(ctx, expression) {
		if errors.Is(err, client.ErrNoRSE) {
			break
		} else if err != nil {
			return nil, err
		}
		rses = append(rses, r.RSE)
	}
	return rses, nil
}

// examineRSE returns an RSE as a destination. If this host cannot write there, it returns the reason in unusable.
func (u *upload) examineRSE(ctx context.Context, rse string) (to *destination, unusable string, err error) {
	to = &destination{}
	if to.RSEDetails, err = u.api.GetRSE(ctx, rse); err != nil {
		return nil, "", err
	}
	if !to.Writable {
		return nil, "it is closed for writing", nil
	}
	if to.attributes, err = u.api.RSEAttributes(ctx, rse); err != nil {
		return nil, "", err
	}
	protocols := slices.DeleteFunc(to.Protocols, func(p client.Protocol) bool {
		return p.WAN.Write == 0 || p.Scheme != "file" && !slices.Contains(storage.Schemes[:], p.Scheme)
	})
	slices.SortStableFunc(protocols, func(a, b client.Protocol) int { return cmp.Compare(a.WAN.Write, b.WAN.Write) })
	var examples, reasons []string
	for i := range protocols {
		examples = append(examples, pfnAt(&protocols[i], "example"))
	}
	allowed := u.usable(rse, examples)
	for i := range protocols {
		reason := "its server is not among --storage-hosts"
		if slices.Contains(allowed, examples[i]) {
			reason = u.whyUnusable(ctx, rse, &protocols[i], examples[i])
		}
		if reason == "" {
			to.protocol = protocols[i]
			return to, "", nil
		}
		reasons = append(reasons, reason)
	}
	return nil, cmp.Or(strings.Join(reasons, "; "), "it has no protocol for writing to a folder, by WebDAV or by S3"), nil
}

func (u *upload) whyUnusable(ctx context.Context, rse string, p *client.Protocol, example string) string {
	_, err := u.replicas.Find([]string{example})
	switch {
	case p.Scheme == "file" && err != nil:
		if away := locations.InFolder(rse, p.Prefix).CheckMounted(ctx, u.api); away != nil {
			return away.Error()
		}
		return "you have not named its folder: add --folder " + shell.Quote(p.Prefix)
	case err != nil:
		return err.Error()
	case strings.HasPrefix(p.Scheme, "s3") && !storage.HasKeys():
		return "there are no keys for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
	case p.Scheme != "file":
		if err := locations.CheckServer(ctx, u.api, rse, pfnAt(p, ""), u.replicas); err != nil {
			u.passedOver = append(u.passedOver, err)
			return err.Error()
		}
		return ""
	}
	place := locations.InFolder(rse, p.Prefix)
	if err := place.CheckMounted(ctx, u.api); err != nil {
		u.passedOver = append(u.passedOver, err)
		return err.Error()
	}
	// Refuse a destination inside an input folder: the walk would find the uploaded files and upload them again.
	for _, in := range u.inputs {
		if in.folder != "" && locations.Within(place.RealFolder(), in.folder) {
			return fmt.Sprintf("its folder is within %s: to catalogue files in place, use dapple add", in.path)
		}
	}
	return ""
}
