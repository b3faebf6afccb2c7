package removal

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// keepingRSEs names the RSEs that have a copy of one of the files, and keep last copies in their trash. It returns ""
// if there is none.
func (p *Plan) keepingRSEs(files ...client.Replicas) string {
	var rses []string
	for i := range files {
		for rse, state := range files[i].States {
			if state == "AVAILABLE" && p.keepsLastCopies[rse] {
				rses = append(rses, rse)
			}
		}
	}
	slices.Sort(rses)
	return strings.Join(slices.Compact(rses), ", ")
}

// sayKept follows a warning about the last copies of files, given as SCOPE:NAME, with the RSEs that will keep them.
func (h Host) sayKept(ctx context.Context, files []string) {
	dids := make([]client.DIDName, len(files))
	for i, file := range files {
		dids[i].Scope, dids[i].Name, _ = strings.Cut(file, ":")
	}
	p, err := h.Locate(ctx, dids)
	if err != nil {
		return // the warning stands by itself
	}
	if rses := p.keepingRSEs(p.Files...); rses != "" {
		fmt.Fprintf(h.Err, "the last copies at %s will stay in the trash until you run dapple trash empty\n", rses)
	}
}

// TrashExpiry returns the date on which a file that is deleted now expires in the last of the trashes of some RSEs.
func (p *Plan) TrashExpiry(rses []string) string {
	var days float64
	for _, rse := range rses {
		days = max(days, p.TrashDays[rse])
	}
	return time.Now().UTC().Add(time.Duration(days * float64(24*time.Hour))).Format(time.DateOnly)
}
