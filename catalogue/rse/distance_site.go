package rse

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// SiteDistances looks up the distances from RSEs to a site. It is not safe for concurrent use.
type SiteDistances struct {
	v kv.View
	// site contains the numbers of the site's RSEs.
	site  []uint32
	known map[uint32]siteDistance
}

type siteDistance struct {
	distance uint32
	found    bool
}

// NewSiteDistances finds the RSEs whose attribute "site" has the given value. "" is no site.
func NewSiteDistances(v kv.View, site string) (*SiteDistances, error) {
	s := &SiteDistances{v: v, known: map[uint32]siteDistance{}}
	if site == "" {
		return s, nil
	}
	for r, err := range All(v) {
		if err != nil {
			return nil, err
		}
		if value, _ := r.Attribute(AttributeSite); value == site {
			s.site = append(s.site, r.ID)
		}
	}
	return s, nil
}

// From returns the shortest distance from an RSE to any RSE of the site, or false if none is known.
func (s *SiteDistances) From(r *RSE) (uint32, bool, error) {
	if slices.Contains(s.site, r.ID) {
		return 0, true, nil
	}
	nearest, done := s.known[r.ID]
	if done {
		return nearest.distance, nearest.found, nil
	}
	for _, to := range s.site {
		d, found, err := GetDistance(s.v, r.ID, to)
		if err != nil {
			return 0, false, err
		}
		if found && (!nearest.found || d.Distance < nearest.distance) {
			nearest = siteDistance{d.Distance, true}
		}
	}
	s.known[r.ID] = nearest
	return nearest.distance, nearest.found, nil
}
