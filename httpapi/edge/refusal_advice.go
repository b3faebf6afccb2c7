package edge

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
)

// The text of a refusal in apply is replicated state, so it can never change once it is released. Apply therefore
// states only the facts. The responding node adds the advice from this file, which any version may reword.

// adviceRows holds the advice for the refusals that have a code, and whose stored text contains a fact. The first row
// that matches applies. It is never modified.
var adviceRows = [...]struct {
	code   command.Code
	fact   string
	advice string
}{}

// Advise returns the text of a refusal of the command refused, or of one of its items, with advice on what to do.
func (req *Request) Advise(refused proto.Message, code command.Code, text string) string {
	for _, row := range adviceRows {
		if row.code == code && strings.Contains(text, row.fact) {
			return strings.TrimSuffix(text, ".") + ". " + row.advice
		}
	}
	return text + req.explainQuota(refused, code)
}

// explainQuota returns details to append to the error of a command that the state machine refused for exceeding a
// quota. It returns "" if there are none.
func (req *Request) explainQuota(refused proto.Message, code command.Code) string {
	if req.Node.ExplainQuota == nil || code != command.CodeInsufficientAccountLimit && code != command.CodeRSEOverQuota {
		return ""
	}
	v, err := req.Node.reader.View()
	if err != nil {
		return ""
	}
	defer v.Close()
	text, err := req.Node.ExplainQuota(v, req.Issuer(), refused, code)
	if err != nil || text == "" {
		return ""
	}
	return " " + text
}
