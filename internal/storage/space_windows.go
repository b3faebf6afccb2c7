package storage

import "os"

func diskSpace(*os.File) (Space, error) { return Space{}, ErrSpaceUnknown }
