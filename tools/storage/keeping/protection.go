package keeping

import (
	"context"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// Protection says how long an RSE keeps a last copy. A higher value protects more.
type Protection int

// The protections of docs/reference/copies.md#the-guarantee.
const (
	Unprotected Protection = iota
	UntilDeleted
	UntilEmptied
)

// ProtectionOf returns the protection that a node has reported. usage may be nil.
func ProtectionOf(usage *client.TrashUsage) Protection {
	switch {
	case usage == nil || !usage.KeepsLastCopies:
		return Unprotected
	case usage.KeepsByDefault:
		return UntilDeleted
	default:
		return UntilEmptied
	}
}

// ProtectionAt asks a node for the protection of an RSE.
func ProtectionAt(ctx context.Context, api *client.Client, rse string) (Protection, error) {
	usage, err := api.TrashUsageAt(ctx, rse)
	return ProtectionOf(usage), err
}

// ProtectionAsOther returns how far other RSEs can rely on a copy at an RSE. They cannot if the storage deletes files
// by itself, and always can if it is a catalogued folder that allows no deletions.
func ProtectionAsOther(ctx context.Context, api *client.Client, rse string) (Protection, error) {
	details, err := api.GetRSE(ctx, rse)
	if err != nil {
		return Unprotected, err
	}
	if details.Volatile {
		return Unprotected, nil
	}

	if !details.Deletable {
		attributes, err := api.RSEAttributes(ctx, rse)
		if err != nil {
			return Unprotected, err
		}
		if attributes[locations.InPlace] == true {
			return UntilEmptied, nil
		}
	}
	return ProtectionAt(ctx, api, rse)
}

// VolatileRSEs returns the RSEs whose storage deletes files by itself. A copy there never replaces another one.
func VolatileRSEs(ctx context.Context, api *client.Client) (map[string]bool, error) {
	volatile := map[string]bool{}
	for rse, err := range api.ListRSEs(ctx, "") {
		if err != nil {
			return nil, err
		}
		if rse.Volatile {
			volatile[rse.RSE] = true
		}
	}
	return volatile, nil
}
