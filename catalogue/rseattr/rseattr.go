// Package rseattr knows which of Rucio's settings Dapple stores without acting on them: attributes of
// RSEs, extended attributes of protocols, and options of the configuration. Programs that import or
// show these settings report them with this package. docs/reference/rse-attributes.md lists them.
package rseattr

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// Reasons why a setting of Rucio has no effect in Dapple. Several settings share each of them.
const (
	noFTS      = "movers make the copies, not FTS"
	noTool     = "movers make the copies, and use neither Globus nor BitTorrent"
	noStaging  = "movers do not stage files from tape"
	noMultihop = "movers copy directly, without intermediate RSEs"
	noTokens   = "movers get their tokens from --storage-token-file or --storage-token-folder"
	noSource   = "free space comes from the usage source \"storage\" and the limit MaxSpaceAvailable"
	noPolicy   = "no built-in permission reads it"
	noCacheMap = "Dapple asks no virtual placement service; set the site's cache in root-proxy-internal"
)

// attributes has every attribute of an RSE that Rucio's source reads. The value says why it has no
// effect in Dapple, and is "" if it has one. A comment then describes the effect for the manual.
var attributes = map[string]string{
	"archive_timeout":  noFTS,
	"associated_sites": "chained subscriptions are not supported",
	// Approves rules for DIDs below this size automatically.
	"auto_approve_bytes": "",
	// Approves rules for DIDs with fewer files than this automatically.
	"auto_approve_files":      "",
	"bittorrent_tracker_addr": noTool,
	// Refuses new rules that ask for approval.
	"block_manual_approval": "",
	"block_manual_approve":  "use block_manual_approval",
	"cms_type":              noPolicy,
	// Lets the admins of this country set quotas at the RSE.
	"country":                     "",
	"decommission":                "empty the RSE with dapple rse drain",
	"default_account_limit_bytes": "set quotas with dapple account quota",
	"default_limit_files":         "quotas count bytes, not files",
	"fts":                         noFTS,
	"globus_endpoint_id":          noTool,
	// Deletes replicas as soon as they are deletable, even if there is enough space.
	"greedyDeletion":  "",
	"is_object_store": "dapple check finds the kind of storage by its address",
	// Computes the paths of replicas. See docs/reference/names-and-paths.md#path-algorithms.
	"lfn2pfn_algorithm":        "",
	"maximum_pin_lifetime":     noStaging,
	"multihop_tombstone_delay": noMultihop,
	"naming_convention":        "new copies get their paths from lfn2pfn_algorithm, which may be a template",
	"oidc_base_path":           noTokens,
	"oidc_support":             noTokens,
	// Names the group whose admins may approve rules, under the policy `atlas`.
	"physgroup":                      "",
	"qbittorrent_management_address": noTool,
	// Lists the accounts that may set quotas, if the permission policy refers to it.
	"quota_approvers": "",
	// Makes the RSE a source only for copies that an admin's rule requests.
	"restricted_read": "",
	// Lets the RSE receive only copies that an admin's rule requests.
	"restricted_write": "",
	// Lists the accounts that get email about waiting rules, and approve them if the policy says so.
	"rule_approvers": "",
	// Lists the accounts that may delete rules, if the permission policy refers to it.
	"rule_deleters": "",
	"s3_url_style":  "URLs are signed as the protocol gives them, in either style",
	// Signs URLs. See docs/operate/configuration.md#sign-urls-for-object-stores.
	"sign_url": "",
	// Appends `&#multirange=false&nconnections=N` to the PFNs in replica lists, except in binary lists.
	"simulate_multirange": "",
	// Gives the clients at this site the RSE's LAN protocols, without the site's cache.
	"site": "",
	// Keeps `rucio upload` from checking the uploaded file.
	"skip_upload_stat":       "",
	"source_for_total_space": noSource,
	"source_for_used_space":  noSource,
	"staging_buffer":         noStaging,
	// Makes the RSE count as tape, so movers prefer other sources. They do not stage files.
	"staging_required": "",
	"strict_copy":      noFTS,
	// Keeps a replica for this many seconds after its last rule is removed.
	"tombstone_delay": "",
	// Decides who may approve rules, under the policy `atlas`.
	"type":     "",
	"use_ipv4": noFTS,
	// With `false`, Rucio's clients verify no checksums. Movers always verify them.
	"verify_checksum": "",

	// Rucio reads the following attributes too, although its own list of attribute names (the class RseAttr) omits
	// them.
	"available_for_multihop": noMultihop,
	// Declares replicas bad after repeated reports. See docs/use/damaged-files.md#report-a-suspicious-replica.
	"enable_suspicious_file_recovery": "",
	"hop_penalty":                     noMultihop,
	// Exempts the RSE from quotas.
	"mock":                        "",
	"overwrite":                   noFTS,
	"overwrite_when_only_on_disk": noFTS,
	"supported_checksums":         "movers compute Adler-32 and MD5 themselves",
}

// protocolAttributes has the extended attributes of a protocol that Rucio reads. The value says why an attribute
// has no effect in Dapple, and is "" if it has one.
var protocolAttributes = map[string]string{
	"space_token": "movers send no space token",
	"tfc":         "PFNs do not follow its rules; set the protocol's prefix and lfn2pfn_algorithm",
	"tfc_proto":   "PFNs do not follow the rules of tfc",
	"user":        "movers do not use SSH",
	// Gives the path of an SRM server's web service, which is part of each PFN.
	"web_service_path": "",
}

// OptionEmptyList is the option that makes POST /replicas/list respond to unknown DIDs as Rucio does.
const OptionEmptyList = "dapple/empty_list_for_unknown_dids"

// options has the options of Rucio's configuration. A key is SECTION/OPTION, or SECTION/* for the other options of
// a section. The value says why an option has no effect in Dapple, and is "" if it has one.
var options = map[string]string{
	"clientcachemap/*": noCacheMap,
	"conveyor/*":       "movers make the copies, and have flags of their own",
	"core/*":           "nodes sort replicas by --geoip-database and by the distances between RSEs",
	"credentials/*":    "nodes get the keys of stores from --store-keys",
	// Sets how many seconds signed PFNs stay valid by default, up to an hour.
	"credentials/signature_lifetime": "",
	// If `true`, POST `/replicas/list` returns an empty list instead of 404.
	"dapple/empty_list_for_unknown_dids": "",
	"deletion/*":                         "the cluster setting resurrect-window says how long expired collections are kept",
	"policy/*":                           "Dapple runs no policy package",
	// Sets the cluster setting `default-path-algorithm`.
	"policy/lfn2pfn_algorithm_default": "",
	// Sets the cluster setting `permission/policy`.
	"policy/permission": "",
	// Sets the cluster setting `name-schema`.
	"policy/schema": "",
	"reaper/*":      "movers delete the files, and have flags of their own",
	// Names a site's cache. See docs/reference/rse-attributes.md#the-cache-of-a-site.
	"root-proxy-internal/*": "",
	"transfers/*":           "movers copy directly, from disk before tape, and then from the nearest RSE",
	"virtual_placement/*":   noCacheMap,
}

// otherSections are the sections of Rucio's configuration that its server and daemons read, besides those whose
// options are listed individually in this file.
var otherSections = []string{
	"alembic", "api", "auditor", "automatix", "bb8", "bootstrap", "cache", "cli", "client", "common", "database", "dirac", "download",
	"experimental", "hermes", "importer", "kronos", "lifetime", "lifetime_model", "logging", "messaging-cache", "messaging-fts3",
	"messaging-hermes", "metadata", "minos", "monitor", "necromancer", "nongrid-trace", "oidc", "opendata", "packet-marking",
	"permission", "repairer", "replicarecoverer", "rse-decommissioner", "rules", "subscriptions", "tape_priority", "throttler", "trace",
	"tracer-kronos", "undertaker", "upload", "vo-map", "vo_certs", "webui",
}

// NoEffect reports whether an attribute of an RSE has an effect in Rucio but none in Dapple, and says
// why. It returns false for a key that Rucio does not read. Expressions can use every attribute.
func NoEffect(key string) (why string, ignored bool) {
	why = attributes[key]
	return why, why != ""
}

// ProtocolNoEffect reports whether an extended attribute of a protocol has an effect in Rucio but none in Dapple,
// and says why.
func ProtocolNoEffect(key string) (why string, ignored bool) {
	why = protocolAttributes[key]
	return why, why != ""
}

// OptionNoEffect reports whether an option of Rucio's configuration has an effect in Rucio but none in Dapple, and
// says why.
func OptionNoEffect(section, option string) (why string, ignored bool) {
	why, known := options[section+"/"+option]
	if !known {
		why, known = options[section+"/*"]
	}
	if !known && slices.Contains(otherSections, section) {
		why = "it configures a part of Rucio that Dapple replaces"
	}
	return why, why != ""
}

// Notes returns a sentence for each of the attributes that has no effect, in the order of the keys.
func Notes[V any](all map[string]V) []string { return describeIgnored(all, "attribute", NoEffect) }

// ProtocolNotes returns a sentence for each of a protocol's extended attributes that has no effect in Dapple.
func ProtocolNotes[V any](all map[string]V) []string {
	return describeIgnored(all, "extended attribute", ProtocolNoEffect)
}

func describeIgnored[V any](all map[string]V, kind string, noEffect func(string) (string, bool)) (list []string) {
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if why, ignored := noEffect(key); ignored {
			list = append(list, "the "+kind+" "+key+" has no effect in Dapple: "+why)
		}
	}
	return list
}

// DocumentNotes returns a sentence for each setting without effect in a document of POST /import,
// with the RSEs that have the setting. It skips malformed parts, which the import itself reports.
func DocumentNotes(document []byte) (list []string) {
	var read struct {
		RSEs map[string]struct {
			Attributes map[string]json.RawMessage
			Protocols  []struct {
				Extended map[string]json.RawMessage `json:"extended_attributes"`
			}
		}
	}
	_ = json.Unmarshal(document, &read)
	rses := map[string][]string{} // for each note about a setting without effect, the RSEs that have the setting
	for _, name := range slices.Sorted(maps.Keys(read.RSEs)) {
		extended := map[string]json.RawMessage{}
		for _, p := range read.RSEs[name].Protocols {
			maps.Copy(extended, p.Extended)
		}
		for _, note := range append(Notes(read.RSEs[name].Attributes), ProtocolNotes(extended)...) {
			rses[note] = append(rses[note], name)
		}
	}
	for _, note := range slices.Sorted(maps.Keys(rses)) {
		at := rses[note][0]
		if more := len(rses[note]) - 1; more > 0 {
			at += fmt.Sprintf(" and %d more", more)
		}
		list = append(list, at+": "+note)
	}
	return list
}
