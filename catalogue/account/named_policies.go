package account

// policies are the sets of permissions that collaborations use with Rucio. Each lists only its differences from
// the default, which is Rucio's generic policy plus uploads for every account that has quota. If a policy uses
// criteria that a permission cannot express, the action is granted to the accounts that may always perform it.
// All nodes must decide alike, so changing a released policy needs a feature level.
var policies = map[string]map[string]string{
	"generic": {},
	"atlas": {
		"add_replicas":              atlasUploads,
		"update_replicas_states":    atlasUploads + " or uploader",
		"reopen":                    "admin",
		"declare_bad_file_replicas": "admin or attribute:cloud-*=admin",
		"add_bad_dids":              "admin or attribute:cloud-*=admin",
		"add_bad_pfns":              "admin or attribute:cloud-*=admin",
		"del_rule":                  "admin or self or attribute:country-{country}=admin or listed:rule_deleters",
		"update_rule":               "admin or self or attribute:country-{country}=admin",
		"approve_rule": "admin or listed:rule_approvers or rse:type=LOCALGROUPDISK|LOCALGROUPTAPE and attribute:country-{country}=admin" +
			" or rse:type=GROUPDISK and attribute:group-{physgroup}=admin",
		"set_account_limit":    quotaApprovers,
		"delete_account_limit": quotaApprovers,
		"get_account_usage":    "anyone",
	},
	"belleii": {
		"add_account":            "admin or attribute:account_admin",
		"del_account":            "admin or attribute:account_admin",
		"update_account":         "admin or attribute:account_admin",
		"add_attribute":          "admin or attribute:account_admin",
		"del_attribute":          "admin or attribute:account_admin",
		"add_account_identity":   "admin or attribute:account_admin",
		"del_account_identity":   "admin or attribute:account_admin",
		"get_account_usage":      "admin or self or attribute:rse_admin or attribute:account_admin",
		"set_account_limit":      belleLimits,
		"delete_account_limit":   belleLimits,
		"add_scope":              "admin or attribute:scope_admin",
		"update_scope":           "admin",
		"add_rse":                "admin or attribute:rse_admin",
		"update_rse":             "admin or attribute:rse_admin",
		"del_rse":                "admin or attribute:rse_admin",
		"add_rse_attribute":      "admin or attribute:rse_admin",
		"del_rse_attribute":      "admin or attribute:rse_admin",
		"add_protocol":           "admin or attribute:rse_admin",
		"update_protocol":        "admin or attribute:rse_admin",
		"del_protocol":           "admin or attribute:rse_admin",
		"set_rse_usage":          "admin or attribute:rse_admin",
		"set_rse_limits":         "admin or attribute:rse_admin",
		"add_did":                "admin or owner or attribute:did_admin or attribute:production_account",
		"add_dids":               "admin or owner or attribute:did_admin or attribute:production_account",
		"attach_dids":            "admin or owner or attribute:did_admin",
		"attach_dids_to_dids":    "admin or owner or attribute:did_admin",
		"detach_dids":            "admin or owner or attribute:did_admin",
		"set_metadata":           "admin or owner or attribute:did_admin",
		"set_status":             "admin or owner or attribute:did_admin",
		"reopen":                 "admin or owner or attribute:did_admin",
		"add_replicas":           "admin or rse:*TMP-SE or rse:*LOCAL-SE and attribute:country-{country}=admin",
		"update_replicas_states": "admin or uploader",

		"declare_bad_file_replicas": "admin",
		"add_bad_dids":              "admin",
		"add_bad_pfns":              "admin",
		"add_rule":                  "admin or self or attribute:rule_admin",
		"add_locked_rule":           "admin or self or attribute:rule_admin",
		"del_rule":                  "admin or self or attribute:rule_admin or attribute:country-{country}=admin or listed:rule_deleters",
		"update_rule":               "admin or self or attribute:rule_admin",
		"manage_rule":               "admin or self or attribute:rule_admin",
		"move_rule":                 "admin or self or attribute:rule_admin",
		"reduce_rule":               "admin or attribute:rule_admin",
		"approve_rule":              "admin or attribute:rule_admin",
		"add_subscription":          "admin or attribute:subscription_admin",
		"update_subscription":       "admin or attribute:subscription_admin",
	},
	"cms": {
		"add_scope":                 "self",
		"update_scope":              "admin",
		"add_account_identity":      "self",
		"del_account_identity":      "self",
		"add_replicas":              "admin or rse:*_Temp",
		"reopen":                    "admin",
		"declare_bad_file_replicas": "admin or attribute:cloud-*=admin",
		"add_bad_dids":              "admin or attribute:cloud-*=admin",
		"del_rule":                  "admin or self",
		"approve_rule":              "admin or listed:rule_approvers",
		"set_account_limit":         quotaApprovers,
		"delete_account_limit":      quotaApprovers,
	},
	"escape": {
		"add_replicas": openRSEs,
		"reopen":       "admin",
	},
}

const (
	atlasUploads = "admin or rse:type=SCRATCHDISK|MOCK|TEST or rse:type=GROUPDISK and attribute:group-{physgroup}=admin|user" +
		" or rse:type=LOCALGROUPDISK and attribute:country-{country}=admin|user"
	quotaApprovers = "admin or attribute:country-{country}=admin or listed:quota_approvers"
	belleLimits    = "admin or attribute:country-{country}=admin or attribute:rse_admin and attribute:account_admin"
)
