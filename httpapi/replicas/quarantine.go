package replicas

import (
	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// quarantineFiles records files that are stored at an RSE but are not replicas.
func quarantineFiles(req *edge.Request) {
	body := req.BodyFields()
	message, err := readQuarantine(body, req.Limits().Items)
	body.Check(err)
	body.CheckGuess(len(message.GetFiles()), "replicas")
	if body.Err == nil && len(message.Files) == 0 {
		req.WriteEmpty()
		return
	}
	req.ProposeEmpty(command.TypeQuarantine, message)
}

// readQuarantine parses the body of a request to quarantine files. If the body lists no files, it returns an empty
// command without validating the other body.
func readQuarantine(body *rucio.Fields, limit int) (*command.Quarantine, error) {
	items, err := body.OptionalItems("replicas", limit)
	if err != nil || len(items) == 0 {
		return &command.Quarantine{}, err
	}
	message := &command.Quarantine{Rse: body.OptionalString("rse"), RseId: body.OptionalString("rse_id")}
	if body.Has("rse") == body.Has("rse_id") {
		body.Check(command.Errorf(command.CodeInputValidation, "Either RSE name or RSE id must be specified, but not both"))
	}
	for _, item := range items {
		file := body.Open(item)
		f := &command.Quarantine_File{Path: file.OptionalString("path"), Scope: file.OptionalString("scope"), Name: file.OptionalString("name")}
		if f.Path == "" {
			file.Check(command.Errorf(command.CodeInputValidation, "Replica info must include path"))
		}
		f.Bytes = file.OptionalUint("bytes", did.MaxFileBytes, 0)
		body.Check(file.Err)
		message.Files = append(message.Files, f)
	}
	return message, body.Err
}

// quarantinedResponse is one line in the list of quarantined files.
type quarantinedResponse struct {
	RSE   string `json:"rse"`
	Path  string `json:"path"`
	Scope any    `json:"scope"`
	Name  any    `json:"name"`
	Bytes uint64 `json:"bytes"`
	// CreatedAt is the time at which the file was quarantined.
	CreatedAt string `json:"created_at"`
	// PFNs lists the URLs at which to delete the file, the preferred one first. It is empty while the RSE
	// is not available for deletions.
	PFNs []string `json:"pfns"`
	// CreatedMicros is the time at which the file was quarantined, in microseconds. It is set only if the request
	// has the parameter older_than. A mover does not delete a file that was modified after this time.
	CreatedMicros int64 `json:"created_us,omitempty"`
}

// listQuarantined serves GET /replicas/quarantine with the quarantined files of an RSE. It requires the permission
// to release them. Otherwise a mover could delete the files and then be unable to remove them from the list.
func listQuarantined(req *edge.Request) {
	before, err := req.QueryTime("older_than")
	if err != nil {
		req.Fail(err)
		return
	}
	keeps, err := req.QueryBool("keeps_last_copies")
	if err != nil {
		req.Fail(err)
		return
	}

	// Every mover sends older_than. An old one may take the file of a replica or of a trash entry for a dark one.
	if before != 0 && req.IsFromOldGoClient() {
		req.Fail(edge.ErrOldProgram)
		return
	}

	req.ReadLines(func(v state.View, line func(value any) error) error {
		at, err := rse.Get(v, req.Query("rse"))
		if err != nil {
			return err
		}
		if err := account.AuthorizeOn(v, req.Issuer(), account.ActionReleaseQuarantined, at, at.Name); err != nil {
			return err
		}
		protocols, err := deletionProtocols(v, at, before != 0 && !keeps)
		if err != nil {
			return err
		}
		for file, err := range catalogue.QuarantinedFiles(v, at) {
			if err != nil {
				return err
			}
			// A file inside the trash is never due. Below feature level 11, its path could be quarantined.
			if before != 0 && (file.Created > before || trash.Holds(file.Path)) {
				continue
			}
			pfns := make([]string, len(protocols))
			for i, p := range protocols {
				pfns[i] = p.PFN(file.Path)
			}
			err := line(quarantinedResponse{
				at.Name, file.Path, rucio.TextOrNil(file.Scope), rucio.TextOrNil(file.Name), file.Bytes, rucio.FormatTime(file.Created), pfns,
				min(before, file.Created),
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// deletionProtocols returns the protocols by which the caller may delete quarantined files at an RSE now. A caller that
// would destroy the files, and not move them to the trash, gets none where last copies are kept.
func deletionProtocols(v state.View, at *rse.RSE, destroysFiles bool) ([]*rse.Protocol, error) {
	paused, err := kv.DeletionsPaused(v)
	if err != nil {
		return nil, err
	}
	keeps, err := at.KeepsLastCopies(v)
	if err != nil {
		return nil, err
	}
	if paused || !at.AvailableDelete || (keeps && destroysFiles) {
		return nil, nil
	}
	return at.ProtocolsFor(rse.OperationDelete, rse.DomainAll), nil
}

// releaseQuarantined serves DELETE /replicas/quarantine.
func releaseQuarantined(req *edge.Request) {
	body := req.BodyFields()
	release := &command.ReleaseQuarantined{Rse: body.RequiredString("rse")}
	items, err := rucio.RequiredItems[rucio.Object](body.Use("replicas"), "replicas", req.Limits().Items)
	body.Check(err)
	for _, item := range items {
		file := body.Open(item)
		release.Paths = append(release.Paths, file.RequiredString("path"))
		body.Check(file.Err)
	}
	req.ProposeEmpty(command.TypeReleaseQuarantined, release)
}
