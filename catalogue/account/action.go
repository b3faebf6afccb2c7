package account

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// Action is an action that needs permission.
type Action = *action

type action struct {
	// name identifies the action in settings and to users. It is Rucio's where Rucio has the action.
	name  string
	about About
	// permission applies unless a setting says otherwise. Another one needs a feature level (since).
	permission *permission
	// refusal is the message for everybody else: %[1]s is the account, the objects follow.
	refusal string
	// since is the feature level that brought the action. Below it, only root may apply it, and it has no setting.
	since uint64
}

// Permissions that several actions have.
var (
	onlyRoot     = mustParse("root")
	admins       = mustParse("admin")
	anyone       = mustParse("anyone")
	selfOrAdmins = mustParse("admin or self")
	owners       = mustParse("admin or owner")
	ownersOrMock = mustParse("admin or owner or scope:mock")
	ownersSince8 = since(kv.Level8, "admin or owner", admins)
	countries    = mustParse("admin or attribute:country-{country}=admin")
)

const openRSEs = "admin or rse:*SCRATCHDISK or rse:*USERDISK or rse:*MOCK or rse:*LOCALGROUPDISK"

// actions has those whose permissions a setting can change, by name.
var actions = map[string]Action{}

func settable(name string, about About, permission *permission, refusal string) Action {
	return settableSince(0, name, about, permission, refusal)
}

func settableSince(level uint64, name string, about About, permission *permission, refusal string) Action {
	a := &action{name, about, permission, refusal, level}
	actions[name] = a
	return a
}

func fixed(permission *permission, refusal string) Action {
	return &action{permission: permission, refusal: refusal}
}

// The actions. Their objects, which are passed to Authorize, are what the refusals name, or the comment behind.
// Those on a rule have the account whose rule it is.
var (
	ActionAddAccount             = settable("add_account", 0, onlyRoot, "Account %[1]s can not add account. ")
	ActionDeleteAccount          = settable("del_account", 0, onlyRoot, "Account %[1]s can not delete account. ")
	ActionUpdateAccount          = settable("update_account", 0, admins, "Account %[1]s can not change %[2]s  of the account. ")
	ActionAddAccountAttribute    = settable("add_attribute", 0, admins, "Account %[1]s can not add attributes. ")
	ActionDeleteAccountAttribute = settable("del_attribute", 0, admins, "Account %[1]s can not delete attribute. ")
	ActionAddIdentity            = settable("add_account_identity", AboutAccount, admins, "Account %[1]s can not add account identity. ")
	ActionDeleteIdentity         = settable("del_account_identity", AboutAccount, admins, "Account %[1]s can not delete account identity. ")
	ActionAddScope               = settable("add_scope", AboutAccount, admins, "Account %[1]s can not add scope. ")
	ActionRevokeTokens           = settable("revoke_tokens", AboutAccount, selfOrAdmins, "Account %[1]s can not revoke tokens of %[2]s. ")
	ActionAddRSE                 = settable("add_rse", 0, admins, "Account %[1]s can not add RSE. ")
	ActionUpdateRSE              = settable("update_rse", AboutRSE, admins, "Account %[1]s can not update RSE. ")
	ActionDeleteRSE              = settable("del_rse", AboutRSE, admins, "Account %[1]s can not delete RSE. ")
	ActionAddRSEAttribute        = settable("add_rse_attribute", AboutRSE, admins, "Account %[1]s can not add RSE attributes. ")
	ActionDeleteRSEAttribute     = settable("del_rse_attribute", AboutRSE, admins, "Account %[1]s can not delete RSE attributes. ")
	ActionAddProtocol            = settable("add_protocol", AboutRSE, admins, "Account %[1]s can not add protocols to RSE %[2]s. ")
	ActionUpdateProtocols        = settable("update_protocol", AboutRSE, admins, "Account %[1]s can not update protocols from RSE %[2]s. ")
	ActionDeleteProtocols        = settable("del_protocol", AboutRSE, admins, "Account %[1]s can not delete protocols from RSE %[2]s. ")
	ActionAddDistance            = settable("add_distance", 0, admins, "Account %[1]s can not add RSE distances. ")
	ActionUpdateDistance         = settable("update_distance", 0, admins, "Account %[1]s can not update RSE distances. ")
	ActionDeleteDistance         = settable("delete_distance", 0, admins, "Account %[1]s can not delete RSE distances. ")
	ActionSetRSEUsage            = settable("set_rse_usage", AboutRSE, since(kv.Level8, "root", admins), "Account %[1]s can not update RSE usage information for RSE %[2]s. ")
	ActionSetRSELimit            = settable("set_rse_limits", AboutRSE, admins, "Account %[1]s can not update RSE limits for RSE %[2]s. ")
	ActionSetScopeOwner          = settable("update_scope", AboutScope, ownersSince8, "Account %[1]s can not change ownership of scope %[2]s. ")
	ActionAddDID                 = settable("add_did", AboutScope, ownersOrMock, "Account %[1]s can not add data identifier to scope %[2]s. ")
	ActionAddDIDs                = settable("add_dids", AboutScope, ownersOrMock, "Account %[1]s can not bulk add data identifier. ") // scope
	ActionAttach                 = settable("attach_dids", AboutScope, ownersOrMock, "Account %[1]s can not add data identifiers to %[2]s:%[3]s. ")
	ActionAttachMany             = settable("attach_dids_to_dids", AboutScope, owners, "Account %[1]s can not add data identifiers. ") // scope
	ActionDetach                 = settable("detach_dids", AboutScope, ownersOrMock, "Account %[1]s can not detach data identifiers from %[2]s:%[3]s. ")
	ActionSetMetadata            = settable("set_metadata", AboutScope, owners, "Account %[1]s can not add metadata to data identifier %[2]s:%[3]s. ")
	ActionCloseDID               = settable("set_status", AboutScope, owners, "Account %[1]s can not set status on data identifier %[2]s:%[3]s. ")
	ActionReopenDID              = settable("reopen", AboutScope, ownersSince8, "Account %[1]s can not set status on data identifier %[2]s:%[3]s. ")
	ActionResurrect              = settable("resurrect", 0, admins, "Account %[1]s can not resurrect data identifiers. ")
	ActionAddReplicas            = settable("add_replicas", AboutRSE|AboutNew, since(kv.Level9, openRSEs+" or owner and room", mustParse(openRSEs)), "Account %[1]s can not add file replicas on %[2]s. ")
	ActionSkipAvailability       = settable("skip_availability_check", AboutRSE, admins, "Account %[1]s can not skip the availability check on %[2]s. ")
	ActionUpdateReplicas         = settable("update_replicas_states", AboutRSE|AboutStates, since(kv.Level9, "admin or uploader", admins), "Account %[1]s can not update file replicas state on %[2]s. ")
	ActionDeleteReplicas         = settable("delete_replicas", AboutRSE, admins, "Account %[1]s can not delete file replicas on %[2]s. ")
	ActionDeclareBad             = settable("declare_bad_file_replicas", AboutRSE, onlyRoot, "Account %[1]s can not declare bad replicas in RSE %[2]s. ")
	ActionDeclareSuspicious      = settable("declare_suspicious_file_replicas", 0, anyone, "Account %[1]s can not declare suspicious replicas. ")
	ActionDeclareBadPFNs         = settable("add_bad_pfns", 0, onlyRoot, "Account %[1]s can not declare bad PFNs. ")
	ActionDeclareBadOrSuspicious = settable("add_bad_dids", 0, onlyRoot, "Account %[1]s can not declare bad PFN or DIDs. ")
	ActionSetTombstones          = settable("set_tombstone", 0, admins, "Account %[1]s can not set tombstones. ")
	ActionQuarantine             = settable("quarantine_file_replicas", AboutRSE, admins, "Account %[1]s can not add quarantined replicas on %[2]s. ")
	ActionReleaseQuarantined     = settable("release_quarantined", AboutRSE, admins, "Account %[1]s can not release quarantined replicas on %[2]s. ")
	ActionAddRule                = settable("add_rule", AboutAccount, selfOrAdmins, "Account %[1]s can not add replication rule. ")
	ActionAddLockedRule          = settable("add_locked_rule", AboutAccount, admins, "Account %[1]s can not add replication rule. ")
	ActionDeleteRule             = settable("del_rule", AboutAccount|AboutRSE, admins, "Account %[1]s can not remove this replication rule. ")
	ActionUpdateRule             = settable("update_rule", AboutAccount|AboutRSE, admins, "Account %[1]s can not update this replication rule. ")
	ActionManageRule             = settable("manage_rule", AboutAccount|AboutRSE, admins, "Account %[1]s can not update this replication rule. ") // its account, state, priority, child, lock
	ActionReduceRule             = settable("reduce_rule", AboutAccount|AboutRSE, admins, "Account %[1]s can not reduce this replication rule. ")
	ActionMoveRule               = settable("move_rule", AboutAccount|AboutRSE, admins, "Account %[1]s can not move this replication rule. ")
	ActionApproveRule            = settable("approve_rule", AboutAccount|AboutRSE, admins, "Account %[1]s can not approve or deny this replication rule. ")
	ActionAddSubscription        = settable("add_subscription", 0, admins, "Account %[1]s can not add subscription. ")
	ActionUpdateSubscription     = settable("update_subscription", 0, admins, "Account %[1]s can not update subscription. ")
	ActionSetAccountLimit        = settable("set_account_limit", AboutRSE, countries, "Account %[1]s can not set account limits. ")
	ActionDeleteAccountLimit     = settable("delete_account_limit", AboutRSE, countries, "Account %[1]s can not delete account limits. ")
	ActionListTransferLimits     = settable("list_transfer_limits", 0, admins, "Account %[1]s can not list transfer limits. ")
	ActionSetTransferLimit       = settable("set_transfer_limit", 0, admins, "Account %[1]s can not set transfer limits. ")
	ActionDeleteTransferLimit    = settable("delete_transfer_limit", 0, admins, "Account %[1]s can not delete transfer limits. ")
	ActionReadAccountUsage       = settable("get_account_usage", AboutAccount, mustParse("admin or self or attribute:country-*=admin"), "Account %[1]s can not list account usage. ") // whose usage
	ActionSignURL                = settable("get_signed_url", AboutRSE, mustParse("attribute:sign-url"), "Account %[1]s can not get signed URLs. ")
	ActionExport                 = settable("export", 0, onlyRoot, "Account %[1]s can not export data. ")
	ActionOperate                = settable("operate", 0, admins, "Account %[1]s can not %[2]s. ")
)

// The actions since kv.Level10.
var (
	// ActionMove is the work of a mover at an RSE. Call MayMove or rse.AuthorizeMover, which also allow ActionOperate.
	ActionMove = settableSince(kv.Level10, "move_files", AboutRSE, mustParse("listed:"+AttributeMoverAccounts), "Account %[1]s can not move files at %[2]s. ")
	// ActionVouch lets an account vouch for replicas, as the owners of files, administrators and movers always may.
	ActionVouch = settableSince(kv.Level10, "vouch_for_replicas", AboutRSE, admins, "Account %[1]s can not vouch for replicas at %[2]s. ")
	// ActionBackUp reads the whole state, with the signing keys. Call AuthorizeBackup.
	ActionBackUp = settableSince(kv.Level10, "back_up", 0, onlyRoot, "Account %[1]s can not back up the catalogue. ")
)

// Actions whose permissions are fixed, since an account that may do these could do everything.
var (
	ActionSetSetting        = fixed(onlyRoot, "Account %[1]s can not change the setting %[2]s of the cluster. ")
	ActionAddJoinToken      = fixed(onlyRoot, "Account %[1]s can not make join tokens. ")
	ActionManageSigningKeys = fixed(onlyRoot, "Account %[1]s can not manage signing keys. ")
	ActionChangePassword    = fixed(ownPassword, "Account %[1]s can not change the password of %[2]s. ")
	ActionResetPassword     = fixed(resetPassword, "Account %[1]s can not reset the password of %[2]s. ")
)
