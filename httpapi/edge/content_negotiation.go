package edge

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
)

// Negotiate returns the content type that the client prefers among offers; the first offer wins a tie. If the
// client accepts none, Negotiate responds with 406 and ok is false. As an exception, if line-delimited JSON
// (TypeLines) is offered and the client accepts only plain JSON, Negotiate returns TypeLines, and the lines of the
// response are sent as one JSON array.
func (req *Request) Negotiate(offers ...string) (chosen string, ok bool) {
	req.addVary(varyAccept)
	accept := strings.Join(req.Request.Header.Values("Accept"), ",")
	if chosen = bestOffer(accept, offers); chosen != "" {
		return chosen, true
	}
	if slices.Contains(offers, TypeLines) && bestOffer(accept, []string{TypeJSON}) != "" {
		req.asArray = true
		return TypeLines, true
	}
	req.Fail(command.Errorf(command.CodeNotAcceptable, "the requested content type %s is not supported; use %s",
		accept, strings.Join(offers, " or ")))
	return "", false
}

// errorType returns the content type for the JSON of an error. As in Rucio, it is TypeBytes, unless the client prefers JSON.
func (req *Request) errorType() string {
	if !slices.Contains(req.Writer.Header()["Vary"], varyAccept[0]) {
		req.addVary(varyAccept)
	}
	accept := strings.Join(req.Request.Header.Values("Accept"), ",")
	return cmp.Or(bestOffer(accept, []string{TypeBytes, TypeJSON}), TypeBytes)
}

// bestOffer returns the offer with the highest quality in an Accept header, or "" if none is accepted.
// The first offer wins a tie. The most specific media range decides an offer's quality. An empty header
// accepts everything.
func bestOffer(accept string, offers []string) string {
	if strings.Trim(accept, ", \t") == "" {
		return offers[0]
	}
	best, bestQuality := "", 0.0
	for _, offer := range offers {
		quality, specific := 0.0, 0
		for part := range strings.SplitSeq(accept, ",") {
			media, q, valid := parseRange(part)
			if !valid {
				continue
			}
			if n := matchSpecificity(media, offer); n > specific || (n > 0 && n == specific && q > quality) {
				quality, specific = q, n
			}
		}
		if quality > bestQuality {
			best, bestQuality = offer, quality
		}
	}
	return best
}

// matchSpecificity returns how closely a media range matches an offer: 3 for an exact match, 2 for
// type/*, 1 for */*, and 0 for no match.
func matchSpecificity(media, offer string) int {
	kind, _, _ := strings.Cut(offer, "/")
	switch {
	case strings.EqualFold(media, offer):
		return 3
	case strings.EqualFold(media, kind+"/*"):
		return 2
	case media == "*/*":
		return 1
	default:
		return 0
	}
}

// parseRange splits a media range from its quality. Other parameters are ignored; a quality that is
// no number from 0 to 1 makes the range invalid.
func parseRange(part string) (media string, quality float64, valid bool) {
	media, params, _ := strings.Cut(part, ";")
	quality = 1
	for param := range strings.SplitSeq(params, ";") {
		key, value, _ := strings.Cut(param, "=")
		if !strings.EqualFold(strings.TrimSpace(key), "q") {
			continue
		}
		q, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
		if err != nil || !(q >= 0 && q <= 1) {
			return "", 0, false
		}
		quality = q
	}
	media = strings.TrimSpace(media)
	return media, quality, strings.Contains(media, "/")
}
