package rses

import (
	"maps"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/internal/typo"
)

var (
	// importedSettings are the keys of an RSE that take effect in an import.
	importedSettings = []string{
		"rse_type", "deterministic", "volatile", "staging_area", "qos_class",
		"availability", "availability_read", "availability_write", "availability_delete",
		"city", "region_code", "country_name", "continent", "time_zone", "ISP", "ASN", "latitude", "longitude",
		"attributes", "limits", "protocols", rse.AttributePathAlgorithm, rse.AttributeVerifyChecksum, limitMinFreeSpace,
	}
	// exportedFacts are the further keys that the exports of Dapple, Rucio and grid information systems give an RSE.
	exportedFacts = []string{
		"id", "rse", "name", "vo", "created_at", "updated_at", "deleted", "deleted_at",
		"credentials", "domain", "sign_url", "MaxBeingDeletedFiles", "timezone",
	}

	// These are the keys that take effect in the items of a document's lists.
	protocolKeys = []string{"scheme", "hostname", "port", "prefix", "impl", "domains", "extended_attributes"}
	accountKeys  = []string{"account", "account_type", "email", "identities"}
	identityKeys = []string{"type", "identity", "email", "password"}
)

// refuseUnknownSetting refuses an RSE with a key that is neither a setting nor a part of an export.
func (r *importReader) refuseUnknownSetting(settings rucio.Object) error {
	key, found := rucio.FirstUnknown(maps.Keys(settings), importedSettings, exportedFacts)
	if !found {
		return nil
	}
	return r.req.UnlessUnknownAllowed(command.Errorf(command.CodeInvalidObject,
		"an RSE has no setting '%.64s': %s", key, rucio.SuggestName(key, importedSettings)))
}

// refuseMisspeltKey refuses an item of a list with a key that resembles a known one. Other keys are allowed, as in
// every list of the API.
func (r *importReader) refuseMisspeltKey(item rucio.Object, known []string) error {
	for _, key := range item.SortedKeys() {
		if rucio.IsPrivateName(key) || typo.Nearest(key, known) == "" {
			continue
		}
		return r.req.UnlessUnknownAllowed(command.Errorf(command.CodeInvalidObject,
			"the key '%.64s' is unknown: %s", key, rucio.SuggestName(key, known)))
	}
	return nil
}
