package command

import "strconv"

// Code is the outcome of a command or of a call between nodes. Codes travel between nodes and are stored with request
// results, so numbers are only ever appended; what they mean in HTTP is decided in one table of package httpapi.
type Code uint16

// Codes from the log, the state machine and the transport, rather than from the catalogue.
const (
	// CodeOK means success.
	CodeOK Code = 0
	// CodeInternal is a failure with no better code; its text is logged and not sent to clients.
	CodeInternal Code = 1
	// CodeUnknownOutcome means that the command may or may not take effect later.
	CodeUnknownOutcome Code = 2
	// CodeNotLeader means that the node asked is not the leader; nothing was done.
	CodeNotLeader Code = 3
	// CodeNoLeader means that no leader was found within the deadline; nothing was done.
	CodeNoLeader Code = 4
	// CodeQueueFull means that the bounded queue of proposals is full; nothing was done.
	CodeQueueFull Code = 5
	// CodeTooLarge means that the command is larger than a log entry may be; nothing was done.
	CodeTooLarge Code = 6
	// CodeSequenceUnknown means that the state machine does not know the proposer's sequence, because the same node has restarted
	// and opened a new one. This proposal had no effect, but an earlier proposal of the same command may have had one.
	CodeSequenceUnknown Code = 7
	// CodeStaleSequence means that a duplicate of a command arrived after the proposing node had marked that
	// command as finished. The duplicate was not executed.
	CodeStaleSequence Code = 8
	// CodeFailed means that the state machine has stopped after an error that it cannot recover from.
	CodeFailed Code = 9
	// CodeNotReady means that the node does not take part in a cluster yet, or has not caught up.
	CodeNotReady Code = 10
	// CodeDeadline means that the deadline passed while waiting; nothing was done.
	CodeDeadline Code = 11
	// CodeOtherCluster means that the peer belongs to another cluster.
	CodeOtherCluster Code = 12
	// CodeUnknownMethod means that the peer has no such internal call.
	CodeUnknownMethod Code = 13
	// CodeDuplicateGenesis means that the cluster has been formed already.
	CodeDuplicateGenesis Code = 14
	// CodeKeyReused means that the idempotency key belongs to another request. Nothing was done.
	CodeKeyReused Code = 15
	// CodeDiskLow means that disks of the cluster are nearly full and the command needs space. Nothing was
	// done. A member of an earlier version responds to it with 500.
	CodeDiskLow Code = 16
	// CodeReplaced means that the caller's cluster is obsolete: the peer belongs to a cluster that was recovered from
	// one of its members, and has replaced it.
	CodeReplaced Code = 17
)

// Requests that are malformed in any state of the catalogue.
const (
	CodeInvalidJSON      Code = 50 // the body is not valid JSON
	CodeInvalidBody      Code = 51 // the body is JSON of the wrong type, such as an array instead of an object
	CodeMissingKey       Code = 52 // a required key of the body is missing
	CodeInvalidObject    Code = 53 // a value does not fit the schema: characters, length, type
	CodeInvalidValue     Code = 54 // a value has the right type, but is out of range or meaningless
	CodeInvalidType      Code = 55 // a list mixes items of different kinds
	CodeInvalidPath      Code = 56 // a PFN or path is malformed, or does not belong to the RSE
	CodeInvalidDate      Code = 57 // a date or time cannot be parsed
	CodeNotAcceptable    Code = 58 // the client accepts none of the content types that the server offers
	CodeNoRoute          Code = 59 // the API has no such URL path
	CodeMethodNotAllowed Code = 60 // the URL path does not support the HTTP method
	CodeBodyTooLarge     Code = 61 // the body is over the limit
	CodeTooManyItems     Code = 62 // a bulk request names more items than the limit
	CodeOverloaded       Code = 63 // too many request bodies or logins are in flight
	CodeUnsupportedSort  Code = 64 // the requested sort order for replicas does not exist
	CodeInputValidation  Code = 65 // a value violates a constraint of the server, such as a maximum duration
	CodeUnparsablePath   Code = 66 // the URL path cannot be split into a scope and a name
	CodeNotServed        Code = 67 // Rucio serves this URL path, but Dapple does not
)

// Accounts, identities, scopes, tokens.
const (
	CodeAccessDenied             Code = 100
	CodeCannotAuthenticate       Code = 101
	CodeAccountNotFound          Code = 102
	CodeAccountExists            Code = 103
	CodeInvalidAccountType       Code = 104
	CodeAccountAttributeNotFound Code = 105
	CodeAccountAttributeExists   Code = 106
	CodeIdentityExists           Code = 107
	CodeIdentityNotFound         Code = 108
	CodeScopeNotFound            Code = 109
	CodeScopeExists              Code = 110
	CodeInvalidIdentity          Code = 111 // an identity lacks a field that its type requires
)

// RSEs.
const (
	CodeRSENotFound             Code = 130
	CodeRSEExists               Code = 131
	CodeRSEAttributeNotFound    Code = 132
	CodeProtocolExists          Code = 133
	CodeProtocolNotSupported    Code = 134
	CodeInvalidRSEExpression    Code = 135
	CodeRSEBlocked              Code = 136 // the RSE is not available for the operation
	CodeRSENotEmpty             Code = 137
	CodeProtocolDomainInvalid   Code = 138
	CodeProtocolPriorityInvalid Code = 139
	CodeDistanceExists          Code = 140
)

// DIDs and attachments.
const (
	CodeDIDNotFound          Code = 160
	CodeDIDExists            Code = 161
	CodeAlreadyAttached      Code = 162
	CodeUnsupportedOperation Code = 163
	CodeUnsupportedStatus    Code = 164
	CodeInvalidMetadata      Code = 165
	CodeKeyNotFound          Code = 166
	CodeDuplicateContent     Code = 167
	CodeInvalidFilter        Code = 168 // a search filter cannot be parsed
	CodeUnknownPlugin        Code = 169 // the named metadata plugin does not exist
)

// Replicas.
const (
	CodeReplicaNotFound Code = 190
	CodeReplicaExists   Code = 191 // the file already has a replica at the RSE, with a different path
	CodeFileMismatch    Code = 192 // the file is already registered with a different size or checksum
	CodeReplicaLocked   Code = 193
	CodeStateForbidden  Code = 194 // the requested change is not allowed in the current state
	CodeVersionMismatch Code = 195 // the replica's version differs from the one that the request expects
	CodeAmbiguousPFN    Code = 196 // several RSEs have a replica with this PFN
	CodeNotReplaceable  Code = 197 // the file cannot get new content
	CodeLaterTombstone  Code = 198 // the request cannot postpone the replica's deletion
	CodeTooFewCopies    Code = 199 // a deletion would leave fewer good copies than the request demands
	CodeReplicaDiffers  Code = 200 // the replica would keep a path or a state that contradicts the request
)

// The change feed.
const (
	CodeChangesGone Code = 220 // the requested position has been trimmed from the feed
	// Do not use 221: it had another meaning in the first releases.
)

// Rules, locks and limits.
const (
	CodeRuleNotFound              Code = 240
	CodeDuplicateRule             Code = 241
	CodeInsufficientTargetRSEs    Code = 242
	CodeInsufficientAccountLimit  Code = 243
	CodeRSEOverQuota              Code = 244 // the RSE itself has no space left
	CodeInvalidRuleWeight         Code = 245
	CodeInvalidReplicationRule    Code = 246
	CodeStagingAreaRuleLifetime   Code = 247 // a rule at a staging area needs a lifetime
	CodeManualRuleApprovalBlocked Code = 248
	CodeInvalidSourceExpression   Code = 249
	CodeRuleReplaceFailed         Code = 250 // the rule cannot be moved or reduced, for example because it has a child rule
	CodeRequestNotFound           Code = 251
	CodeSubscriptionNotFound      Code = 252
	CodeSubscriptionExists        Code = 253
	CodeUnsupportedRuleOperation  Code = 254 // an attempt to delete a rule that is locked or has a child
	CodeRSEWriteBlocked           Code = 255 // no RSE of the expression can be written to
	CodeInvalidValueForKey        Code = 256 // an invalid value of an option
)

// String returns the code's number. Higher layers provide names and messages for users.
func (c Code) String() string { return "code " + strconv.Itoa(int(c)) }
