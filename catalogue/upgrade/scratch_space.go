package upgrade

import (
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
)

// ScratchSpace is an RSE that starts to keep last copies by default, and probably should not.
type ScratchSpace struct {
	RSE string `json:"rse"`
	// Advice names the settings that suggest this, and the command that opts out.
	Advice string `json:"advice"`
}

func (s *survey) listScratchSpace() (found []ScratchSpace, _ error) {
	for element, err := range rse.All(s.v) {
		if err != nil {
			return nil, err
		}
		limits, err := rse.ListLimits(s.v, element.ID)
		if err != nil {
			return nil, err
		}

		storage := rseattr.Storage{Name: element.Name, Tape: element.Type == rse.TypeTape, Volatile: element.Volatile, Attributes: map[string]string{}}
		for _, attribute := range element.Attributes {
			storage.Attributes[attribute.Key] = attribute.Value
		}
		for _, limit := range limits {
			if limit.Name == rse.LimitMinFree {
				storage.MinFreeSpace = limit.Value
			}
		}

		if signs := storage.ScratchSigns(); len(signs) > 0 {
			found = append(found, ScratchSpace{element.Name, rseattr.OptOutAdvice(element.Name, signs)})
		}
	}
	return found, nil
}
