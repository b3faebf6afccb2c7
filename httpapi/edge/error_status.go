package edge

import (
	"context"
	"errors"
	"net/http"

	"github.com/dapple-catalogue/dapple/command"
)

// errorRow maps an error code to an HTTP status and to the exception class that Rucio's clients raise.
type errorRow struct {
	code   command.Code
	status int
	class  string
	// retry adds a Retry-After header to the response.
	retry bool
	// hidden is set if the error's message is logged instead of sent to the client.
	hidden bool
}

// retryAfter returns the value of the Retry-After header in seconds. An overload ends soon, but a full
// disk needs an operator.
func (r errorRow) retryAfter() string {
	if r.status == http.StatusInsufficientStorage {
		return "30"
	}
	return "1"
}

const (
	classBusy   = "ResourceTemporaryUnavailable"
	classTooBig = "InvalidRequest"
	// classInternal is the exception class that clients fall back to for any class that they do not know.
	classInternal    = "RucioException"
	classUnsupported = "UnsupportedOperation"
)

// errorRows maps every error code to its HTTP response. It is never modified. A test checks that every
// code has exactly one row.
var errorRows = [...]errorRow{
	{code: command.CodeInternal, status: 500, class: classInternal, hidden: true},
	{code: command.CodeUnknownOutcome, status: 504, class: "ServiceUnavailable"},
	{code: command.CodeNotLeader, status: 503, class: classBusy, retry: true},
	{code: command.CodeNoLeader, status: 503, class: classBusy, retry: true},
	{code: command.CodeQueueFull, status: 503, class: classBusy, retry: true},
	{code: command.CodeTooLarge, status: 413, class: classTooBig},
	{code: command.CodeSequenceUnknown, status: 503, class: classBusy, retry: true},
	{code: command.CodeStaleSequence, status: 500, class: classInternal, hidden: true},
	{code: command.CodeFailed, status: 503, class: classBusy, retry: true, hidden: true}, // only this node has failed: retry at another
	{code: command.CodeNotReady, status: 503, class: classBusy, retry: true},
	{code: command.CodeDeadline, status: 503, class: classBusy, retry: true},
	{code: command.CodeOtherCluster, status: 500, class: classInternal, hidden: true},
	{code: command.CodeUnknownMethod, status: 500, class: classInternal, hidden: true},
	{code: command.CodeDuplicateGenesis, status: 409, class: "Duplicate"},
	{code: command.CodeKeyReused, status: 422, class: "InputValidationError"},
	{code: command.CodeReplaced, status: 500, class: classInternal, hidden: true},
	{code: command.CodeDiskLow, status: http.StatusInsufficientStorage, class: classBusy, retry: true},

	{code: command.CodeInvalidJSON, status: 400, class: "ValueError"},
	{code: command.CodeInvalidBody, status: 400, class: "TypeError"},
	{code: command.CodeMissingKey, status: 400, class: "KeyError"},
	{code: command.CodeInvalidObject, status: 400, class: "InvalidObject"},
	{code: command.CodeInvalidValue, status: 400, class: "ValueError"},
	{code: command.CodeInvalidType, status: 400, class: "InvalidType"},
	{code: command.CodeInvalidPath, status: 400, class: "InvalidPath"},
	{code: command.CodeInvalidDate, status: 400, class: "ValueError"},
	{code: command.CodeNotAcceptable, status: 406, class: "UnsupportedRequestedContentType"},
	{code: command.CodeNoRoute, status: 404, class: "NotFound"},
	{code: command.CodeMethodNotAllowed, status: 405, class: classUnsupported},
	{code: command.CodeNotServed, status: 404, class: classUnsupported},
	{code: command.CodeBodyTooLarge, status: 413, class: classTooBig},
	{code: command.CodeTooManyItems, status: 413, class: classTooBig},
	{code: command.CodeOverloaded, status: 503, class: classBusy, retry: true},
	{code: command.CodeUnsupportedSort, status: 400, class: "SortingAlgorithmNotSupported"},
	{code: command.CodeInputValidation, status: 400, class: "InputValidationError"},
	{code: command.CodeUnparsablePath, status: 400, class: "ValueError"},

	{code: command.CodeAccessDenied, status: 401, class: "AccessDenied"},
	{code: command.CodeCannotAuthenticate, status: 401, class: "CannotAuthenticate"},
	{code: command.CodeAccountNotFound, status: 404, class: "AccountNotFound"},
	{code: command.CodeAccountExists, status: 409, class: "Duplicate"},
	{code: command.CodeInvalidAccountType, status: 400, class: "InvalidAccountType"},
	{code: command.CodeAccountAttributeNotFound, status: 404, class: "AccountNotFound"},
	{code: command.CodeAccountAttributeExists, status: 409, class: "Duplicate"},
	{code: command.CodeIdentityExists, status: 409, class: "Duplicate"},
	{code: command.CodeIdentityNotFound, status: 404, class: "IdentityError"},
	{code: command.CodeScopeNotFound, status: 404, class: "ScopeNotFound"},
	{code: command.CodeScopeExists, status: 409, class: "Duplicate"},
	{code: command.CodeInvalidIdentity, status: 400, class: "IdentityError"},

	{code: command.CodeRSENotFound, status: 404, class: "RSENotFound"},
	{code: command.CodeRSEExists, status: 409, class: "Duplicate"},
	{code: command.CodeRSEAttributeNotFound, status: 404, class: "RSEAttributeNotFound"},
	{code: command.CodeProtocolExists, status: 409, class: "Duplicate"},
	{code: command.CodeProtocolNotSupported, status: 404, class: "RSEProtocolNotSupported"},
	{code: command.CodeInvalidRSEExpression, status: 400, class: "InvalidRSEExpression"},
	{code: command.CodeRSEBlocked, status: 503, class: classBusy},
	{code: command.CodeRSENotEmpty, status: 404, class: "RSEOperationNotSupported"},
	{code: command.CodeProtocolDomainInvalid, status: 404, class: "RSEProtocolDomainNotSupported"},
	{code: command.CodeProtocolPriorityInvalid, status: 409, class: "RSEProtocolPriorityError"},
	{code: command.CodeDistanceExists, status: 409, class: "Duplicate"},

	{code: command.CodeDIDNotFound, status: 404, class: "DataIdentifierNotFound"},
	{code: command.CodeDIDExists, status: 409, class: "DataIdentifierAlreadyExists"},
	{code: command.CodeAlreadyAttached, status: 409, class: "FileAlreadyExists"},
	{code: command.CodeUnsupportedOperation, status: 409, class: classUnsupported},
	{code: command.CodeUnsupportedStatus, status: 409, class: "UnsupportedStatus"},
	{code: command.CodeInvalidMetadata, status: 400, class: "InvalidMetadata"},
	{code: command.CodeKeyNotFound, status: 404, class: "KeyNotFound"},
	{code: command.CodeDuplicateContent, status: 409, class: "DuplicateContent"},
	{code: command.CodeInvalidFilter, status: 400, class: "DIDFilterSyntaxError"},
	{code: command.CodeUnknownPlugin, status: 400, class: "UnsupportedMetadataPlugin"},

	{code: command.CodeReplicaNotFound, status: 404, class: "ReplicaNotFound"},
	{code: command.CodeReplicaExists, status: 409, class: "Duplicate"},
	{code: command.CodeFileMismatch, status: 409, class: "FileConsistencyMismatch"},
	{code: command.CodeReplicaLocked, status: 409, class: "ReplicaIsLocked"},
	{code: command.CodeStateForbidden, status: 409, class: classUnsupported},
	{code: command.CodeVersionMismatch, status: 412, class: "PreconditionFailed"},
	{code: command.CodeAmbiguousPFN, status: 409, class: "RucioException"},
	{code: command.CodeNotReplaceable, status: 409, class: classUnsupported},
	{code: command.CodeLaterTombstone, status: 409, class: classUnsupported},
	{code: command.CodeTooFewCopies, status: 412, class: "PreconditionFailed"},
	{code: command.CodeReplicaDiffers, status: 409, class: "FileConsistencyMismatch"}, // not Duplicate, which programs take for a success

	{code: command.CodeChangesGone, status: 410, class: "ChangesGone"},

	{code: command.CodeRuleNotFound, status: 404, class: "RuleNotFound"},
	{code: command.CodeDuplicateRule, status: 409, class: "DuplicateRule"},
	{code: command.CodeInsufficientTargetRSEs, status: 409, class: "InsufficientTargetRSEs"},
	{code: command.CodeInsufficientAccountLimit, status: 409, class: "InsufficientAccountLimit"},
	{code: command.CodeRSEOverQuota, status: 409, class: "RSEOverQuota"},
	{code: command.CodeInvalidRuleWeight, status: 409, class: "InvalidRuleWeight"},
	{code: command.CodeInvalidReplicationRule, status: 409, class: "InvalidReplicationRule"},
	{code: command.CodeStagingAreaRuleLifetime, status: 409, class: "StagingAreaRuleRequiresLifetime"},
	{code: command.CodeManualRuleApprovalBlocked, status: 409, class: "ManualRuleApprovalBlocked"},
	{code: command.CodeInvalidSourceExpression, status: 409, class: "InvalidSourceReplicaExpression"},
	{code: command.CodeRuleReplaceFailed, status: 409, class: "RuleReplaceFailed"},
	{code: command.CodeRequestNotFound, status: 404, class: "RequestNotFound"},
	{code: command.CodeSubscriptionNotFound, status: 404, class: "SubscriptionNotFound"},
	{code: command.CodeSubscriptionExists, status: 409, class: "SubscriptionDuplicate"},
	{code: command.CodeUnsupportedRuleOperation, status: 401, class: classUnsupported},
	{code: command.CodeRSEWriteBlocked, status: 409, class: "RSEWriteBlocked"},
	{code: command.CodeInvalidValueForKey, status: 400, class: "InvalidValueForKey"},
}

// errorExceptions lists the routes that report an error code with another HTTP status or Rucio exception class than
// the default in errorRows. top is the first segment of the URL path. An empty top or method matches any, and an
// empty class keeps the default.
var errorExceptions = [...]struct {
	code   command.Code
	top    string
	method string
	status int
	class  string
}{
	{code: command.CodeUnsupportedOperation, top: "replicas", status: 500},
	{code: command.CodeUnsupportedOperation, top: "rules", method: http.MethodPost, status: 500},
	{code: command.CodeUnsupportedOperation, top: "dirac", status: 405},
	{code: command.CodeStateForbidden, top: "replicas", status: 500},
	{code: command.CodeReplicaLocked, top: "replicas", method: http.MethodPost, status: 423},
	{code: command.CodeFileMismatch, top: "dids", status: 412},
	{code: command.CodeFileMismatch, top: "replicas", status: 409, class: "DataIdentifierAlreadyExists"},
	{code: command.CodeUnsupportedSort, method: http.MethodGet, status: 404},
	{code: command.CodeKeyNotFound, top: "config", status: 404, class: "ConfigNotFound"},
	{code: command.CodeMissingKey, top: "requests", status: 400, class: "MissingParameter"},
	{code: command.CodeInvalidValue, top: "requests", status: 400, class: "Invalid"},
	{code: command.CodeInvalidJSON, top: "traces", status: 400, class: "JSONDecodeError"},
	{code: command.CodeInvalidType, top: "traces", status: 400, class: "TraceValidationSchemaNotFound"},
	{code: command.CodeInputValidation, top: "rses", method: http.MethodPost, status: 422},
	{code: command.CodeInputValidation, top: "rules", status: 409},
	{code: command.CodeInvalidObject, top: "rules", status: 409},
	{code: command.CodeInvalidRSEExpression, top: "rules", status: 409},
}

// CodeOf returns the code of the command.Error in err's chain. Without one it returns CodeDeadline
// if a context ended, and CodeInternal otherwise.
func CodeOf(err error) command.Code {
	var coded *command.Error
	switch {
	case errors.As(err, &coded):
		return coded.Code
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return command.CodeDeadline
	default:
		return command.CodeInternal
	}
}

// StatusOf returns the HTTP status and the Rucio exception class with which this request's route reports an error
// code.
func (req *Request) StatusOf(code command.Code) (status int, class string) {
	row := req.errorRowFor(code)
	return row.status, row.class
}

// errorRowFor returns the row of a code, with the errorExceptions for this request applied.
func (req *Request) errorRowFor(code command.Code) errorRow {
	row := defaultErrorRow(code)
	for _, x := range errorExceptions {
		if x.code != code || (x.top != "" && x.top != req.firstSegment()) || (x.method != "" && x.method != req.Request.Method) {
			continue
		}
		row.status = x.status
		if x.class != "" {
			row.class = x.class
		}
	}
	return row
}

// defaultErrorRow returns the row of a code in errorRows. An unknown code gets the row of CodeInternal.
func defaultErrorRow(code command.Code) errorRow {
	for _, row := range errorRows {
		if row.code == code {
			return row
		}
	}
	return defaultErrorRow(command.CodeInternal)
}
