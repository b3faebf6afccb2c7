package rseattr

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/shell"
)

// Storage has the settings of an RSE that may show it to be scratch space or a cache.
type Storage struct {
	Name           string
	Tape, Volatile bool
	// Attributes has the values as text.
	Attributes map[string]string
	// MinFreeSpace is the limit of that name, or 0.
	MinFreeSpace int64
}

// ScratchSigns returns the settings which suggest that an RSE should not keep last copies. It returns none if the default
// does not apply to the RSE, and none for a tape or a catalogued folder.
func (s *Storage) ScratchSigns() (signs []string) {
	_, isChosen := s.Attributes[KeepLastCopies]
	if isChosen || s.Volatile || s.Tape || s.Attributes[InPlace] == "true" {
		return nil
	}

	if days, err := strconv.ParseFloat(s.Attributes[TrashDays], 64); err == nil && days == 0 {
		signs = append(signs, TrashDays+"=0")
	}
	if s.Attributes[GreedyDeletion] == "true" {
		signs = append(signs, GreedyDeletion+"=true")
	}
	if s.MinFreeSpace > 0 {
		signs = append(signs, fmt.Sprintf("MinFreeSpace=%d", s.MinFreeSpace))
	}
	if strings.Contains(s.Attributes["type"], "SCRATCH") {
		signs = append(signs, "type="+s.Attributes["type"])
	}

	name := strings.ToUpper(s.Name)
	isCache := strings.Contains(strings.ReplaceAll(name, "DCACHE", ""), "CACHE") // dCache is a server for any storage
	if isCache || strings.Contains(name, "SCRATCH") {
		signs = append(signs, "its name")
	}
	return signs
}

// OptOutAdvice returns the advice for an RSE that has ScratchSigns.
func OptOutAdvice(rse string, signs []string) string {
	return fmt.Sprintf("%s may be scratch space or a cache (%s), which last copies would fill; if so, run: %s",
		rse, strings.Join(signs, ", "), shell.Command("dapple rse attribute %s %s=false", rse, KeepLastCopies))
}
