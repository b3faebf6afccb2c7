package account

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// Action is an action that needs permission.
type Action = *action

type action struct {
	// name identifies the action in settings and to users. If Rucio has the action, this is Rucio's name for it.
	name  string
	about About
	// permission says who may perform the action, unless a cluster setting overrides it. All nodes must agree on
	// it, so a new default needs a new feature level (see permissionSince).
	permission *permission
	// refusal is the format of the access error's message: %[1]s is the account, and the names of the action's targets follow.
	refusal string
	// since is the feature level that introduced the action. Below that level, only root may perform the
	// action, and no setting can override its permission.
	since uint64
}

// Default permissions of the actions below.
var (
	onlyRoot     = mustParse("root")
	admins       = mustParse("admin")
	anyone       = mustParse("anyone")
	selfOrAdmins = mustParse("admin or self")
	owners       = mustParse("admin or owner")
	ownersOrMock = mustParse("admin or owner or scope:mock")
	ownersSince8 = permissionSince(kv.Level8, "admin or owner", admins)
	countries    = mustParse("admin or attribute:country-{country}=admin")
	uploads      = permissionSince(kv.Level9, openRSEs+" or owner and room", mustParse(openRSEs))
	uploaders    = permissionSince(kv.Level9, "admin or uploader", admins)
	ruleEditors  = admins.orApplications("self")
)

const openRSEs = "admin or rse:*SCRATCHDISK or rse:*USERDISK or rse:*MOCK or rse:*LOCALGROUPDISK"

// actions holds the actions whose permissions a setting can change, by name.
var actions = map[string]Action{}

func settableAction(name string, about About, permission *permission, refusal string) Action {
	return settableActionSince(0, name, about, permission, refusal)
}

func settableActionSince(level uint64, name string, about About, permission *permission, refusal string) Action {
	a := &action{name, about, permission, refusal, level}
	actions[name] = a
	return a
}

func fixedAction(permission *permission, refusal string) Action {
	return &action{permission: permission, refusal: refusal}
}

// The actions that need permission. When checking one with Authorize, pass the names of its targets in the order in
// which its error message formats them (%[2]s and later). For an action on a rule, pass the rule's account. If an
// action needs a name that its message does not show, a comment says so.
var (
	ActionAddAccount             = settableAction("add_account", 0, onlyRoot, "Account %[1]s can not add account. ")
	ActionDeleteAccount          = settableAction("del_account", 0, onlyRoot, "Account %[1]s can not delete account. ")
	ActionUpdateAccount          = settableAction("update_account", 0, admins, "Account %[1]s can not change %[2]s  of the account. ")
	ActionAddAccountAttribute    = settableAction("add_attribute", 0, admins, "Account %[1]s can not add attributes. ")
	ActionDeleteAccountAttribute = settableAction("del_attribute", 0, admins, "Account %[1]s can not delete attribute. ")
	ActionAddIdentity            = settableAction("add_account_identity", AboutAccount, admins, "Account %[1]s can not add account identity. ")
	ActionDeleteIdentity         = settableAction("del_account_identity", AboutAccount, admins, "Account %[1]s can not delete account identity. ")
	ActionAddScope               = settableAction("add_scope", AboutAccount, admins, "Account %[1]s can not add scope. ")
	ActionRevokeTokens           = settableAction("revoke_tokens", AboutAccount, selfOrAdmins, "Account %[1]s can not revoke tokens of %[2]s. ")
	ActionAddRSE                 = settableAction("add_rse", 0, admins, "Account %[1]s can not add RSE. ")
	ActionUpdateRSE              = settableAction("update_rse", AboutRSE, admins, "Account %[1]s can not update RSE. ")
	ActionDeleteRSE              = settableAction("del_rse", AboutRSE, admins, "Account %[1]s can not delete RSE. ")
	ActionAddRSEAttribute        = settableAction("add_rse_attribute", AboutRSE, admins, "Account %[1]s can not add RSE attributes. ")
	ActionDeleteRSEAttribute     = settableAction("del_rse_attribute", AboutRSE, admins, "Account %[1]s can not delete RSE attributes. ")
	ActionAddProtocol            = settableAction("add_protocol", AboutRSE, admins, "Account %[1]s can not add protocols to RSE %[2]s. ")
	ActionUpdateProtocols        = settableAction("update_protocol", AboutRSE, admins, "Account %[1]s can not update protocols from RSE %[2]s. ")
	ActionDeleteProtocols        = settableAction("del_protocol", AboutRSE, admins, "Account %[1]s can not delete protocols from RSE %[2]s. ")
	ActionAddDistance            = settableAction("add_distance", 0, admins, "Account %[1]s can not add RSE distances. ")
	ActionUpdateDistance         = settableAction("update_distance", 0, admins, "Account %[1]s can not update RSE distances. ")
	ActionDeleteDistance         = settableAction("delete_distance", 0, admins, "Account %[1]s can not delete RSE distances. ")
	ActionSetRSEUsage            = settableAction("set_rse_usage", AboutRSE, permissionSince(kv.Level8, "root", admins), "Account %[1]s can not update RSE usage information for RSE %[2]s. ")
	ActionSetRSELimit            = settableAction("set_rse_limits", AboutRSE, admins, "Account %[1]s can not update RSE limits for RSE %[2]s. ")
	ActionSetScopeOwner          = settableAction("update_scope", AboutScope, ownersSince8, "Account %[1]s can not change ownership of scope %[2]s. ")
	ActionAddDID                 = settableAction("add_did", AboutScope, ownersOrMock, "Account %[1]s can not add data identifier to scope %[2]s. ")
	ActionAddDIDs                = settableAction("add_dids", AboutScope, ownersOrMock, "Account %[1]s can not bulk add data identifier. ") // Authorize needs the scope as its argument, although the message omits it
	ActionAttach                 = settableAction("attach_dids", AboutScope, ownersOrMock, "Account %[1]s can not add data identifiers to %[2]s:%[3]s. ")
	ActionAttachMany             = settableAction("attach_dids_to_dids", AboutScope, owners, "Account %[1]s can not add data identifiers. ") // Authorize needs the scope as its argument, although the message omits it
	ActionDetach                 = settableAction("detach_dids", AboutScope, ownersOrMock, "Account %[1]s can not detach data identifiers from %[2]s:%[3]s. ")
	ActionSetMetadata            = settableAction("set_metadata", AboutScope, owners, "Account %[1]s can not add metadata to data identifier %[2]s:%[3]s. ")
	ActionCloseDID               = settableAction("set_status", AboutScope, owners, "Account %[1]s can not set status on data identifier %[2]s:%[3]s. ")
	ActionReopenDID              = settableAction("reopen", AboutScope, ownersSince8, "Account %[1]s can not set status on data identifier %[2]s:%[3]s. ")
	ActionResurrect              = settableAction("resurrect", 0, admins, "Account %[1]s can not resurrect data identifiers. ")
	ActionAddReplicas            = settableAction("add_replicas", AboutRSE|AboutNew, uploads.orApplications("owner"), "Account %[1]s can not add file replicas on %[2]s. ")
	ActionSkipAvailability       = settableAction("skip_availability_check", AboutRSE, admins, "Account %[1]s can not skip the availability check on %[2]s. ")
	ActionUpdateReplicas         = settableAction("update_replicas_states", AboutRSE|AboutStates, uploaders.orApplications("owner"), "Account %[1]s can not update file replicas state on %[2]s. ")
	ActionDeleteReplicas         = settableAction("delete_replicas", AboutRSE, admins.orApplications("owner"), "Account %[1]s can not delete file replicas on %[2]s. ")
	ActionDeclareBad             = settableAction("declare_bad_file_replicas", AboutRSE, onlyRoot.orApplications("owner"), "Account %[1]s can not declare bad replicas in RSE %[2]s. ")
	ActionDeclareSuspicious      = settableAction("declare_suspicious_file_replicas", 0, anyone, "Account %[1]s can not declare suspicious replicas. ")
	ActionDeclareBadPFNs         = settableAction("add_bad_pfns", 0, onlyRoot, "Account %[1]s can not declare bad PFNs. ")
	ActionDeclareBadOrSuspicious = settableAction("add_bad_dids", 0, onlyRoot, "Account %[1]s can not declare bad PFN or DIDs. ")
	ActionSetTombstones          = settableAction("set_tombstone", 0, admins, "Account %[1]s can not set tombstones. ")
	ActionQuarantine             = settableAction("quarantine_file_replicas", AboutRSE, admins, "Account %[1]s can not add quarantined replicas on %[2]s. ")
	ActionReleaseQuarantined     = settableAction("release_quarantined", AboutRSE, admins, "Account %[1]s can not release quarantined replicas on %[2]s. ")
	ActionAddRule                = settableAction("add_rule", AboutAccount, selfOrAdmins, "Account %[1]s can not add replication rule. ")
	ActionAddLockedRule          = settableAction("add_locked_rule", AboutAccount, admins, "Account %[1]s can not add replication rule. ")
	ActionDeleteRule             = settableAction("del_rule", AboutAccount|AboutRSE, ruleEditors, "Account %[1]s can not remove this replication rule. ")
	ActionUpdateRule             = settableAction("update_rule", AboutAccount|AboutRSE, ruleEditors, "Account %[1]s can not update this replication rule. ")
	ActionManageRule             = settableAction("manage_rule", AboutAccount|AboutRSE, admins, "Account %[1]s can not update this replication rule. ") // covers changes to a rule's account, state, priority, child rule and locked flag
	ActionReduceRule             = settableAction("reduce_rule", AboutAccount|AboutRSE, ruleEditors, "Account %[1]s can not reduce this replication rule. ")
	ActionMoveRule               = settableAction("move_rule", AboutAccount|AboutRSE, ruleEditors, "Account %[1]s can not move this replication rule. ")
	ActionApproveRule            = settableAction("approve_rule", AboutAccount|AboutRSE, admins, "Account %[1]s can not approve or deny this replication rule. ")
	ActionAddSubscription        = settableAction("add_subscription", 0, admins, "Account %[1]s can not add subscription. ")
	ActionUpdateSubscription     = settableAction("update_subscription", 0, admins, "Account %[1]s can not update subscription. ")
	ActionSetAccountLimit        = settableAction("set_account_limit", AboutRSE, countries, "Account %[1]s can not set account limits. ")
	ActionDeleteAccountLimit     = settableAction("delete_account_limit", AboutRSE, countries, "Account %[1]s can not delete account limits. ")
	ActionListTransferLimits     = settableAction("list_transfer_limits", 0, admins, "Account %[1]s can not list transfer limits. ")
	ActionSetTransferLimit       = settableAction("set_transfer_limit", 0, admins, "Account %[1]s can not set transfer limits. ")
	ActionDeleteTransferLimit    = settableAction("delete_transfer_limit", 0, admins, "Account %[1]s can not delete transfer limits. ")
	ActionReadAccountUsage       = settableAction("get_account_usage", AboutAccount, mustParse("admin or self or attribute:country-*=admin"), "Account %[1]s can not list account usage. ") // pass Authorize the account whose usage is read
	ActionSignURL                = settableAction("get_signed_url", AboutRSE, mustParse("attribute:sign-url"), "Account %[1]s can not get signed URLs. ")
	ActionExport                 = settableAction("export", 0, onlyRoot, "Account %[1]s can not export data. ")
	ActionOperate                = settableAction("operate", 0, admins, "Account %[1]s can not %[2]s. ")
)

// The actions that need permission and exist only once the cluster has reached feature level 10.
var (
	// ActionMove lets an account work as a mover at an RSE. Check it with MayMove or rse.AuthorizeMover, which
	// also accept accounts that have ActionOperate.
	ActionMove = settableActionSince(kv.Level10, "move_files", AboutRSE, mustParse("listed:"+AttributeMoverAccounts), "Account %[1]s can not move files at %[2]s. ")
	// ActionVouch makes an account trusted at an RSE: the catalogue believes it when it says that a replica is there.
	// Administrators, the RSE's movers and the owner of the file need no such permission.
	ActionVouch = settableActionSince(kv.Level10, "vouch_for_replicas", AboutRSE, admins, "Account %[1]s can not vouch for replicas at %[2]s. ")
	// ActionBackUp reads the whole state, including the signing keys. Check it with AuthorizeBackup.
	ActionBackUp = settableActionSince(kv.Level10, "back_up", 0, onlyRoot, "Account %[1]s can not back up the catalogue. ")
)

// Actions whose permissions no setting can change, because an account that could perform them could gain every permission.
var (
	ActionSetSetting        = fixedAction(onlyRoot, "Account %[1]s can not change the setting %[2]s of the cluster. ")
	ActionAddJoinToken      = fixedAction(onlyRoot, "Account %[1]s can not make join tokens. ")
	ActionManageSigningKeys = fixedAction(onlyRoot, "Account %[1]s can not manage signing keys. ")
	ActionChangePassword    = fixedAction(ownPassword, "Account %[1]s can not change the password of %[2]s. ")
	ActionResetPassword     = fixedAction(resetPassword, "Account %[1]s can not reset the password of %[2]s. ")
)
