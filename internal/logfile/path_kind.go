package logfile

import (
	"errors"
	"os"
	"path/filepath"
)

// IsStream reports whether a log at path is written without rotation: a named pipe, a device, or a link to the
// file that has this process's standard output or standard error.
func IsStream(path string) bool {
	info, err := os.Stat(path)
	if err != nil {
		return false
	}
	if info.Mode().IsRegular() {
		return isLink(path) && isOwnOutput(info)
	}
	return info.Mode()&(os.ModeNamedPipe|os.ModeDevice) != 0
}

func isLink(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode()&os.ModeSymlink != 0
}

// linkTarget returns the file to which a link leads, and creates it if it is missing. It returns any other path as it is.
func linkTarget(path string) (string, error) {
	if !isLink(path) {
		return path, nil
	}

	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return "", err
	}
	defer file.Close()
	return filepath.EvalSymlinks(path)
}

func isOwnOutput(file os.FileInfo) bool {
	for _, own := range [...]*os.File{os.Stdout, os.Stderr} {
		if info, err := own.Stat(); err == nil && os.SameFile(info, file) {
			return true
		}
	}
	return false
}

// CheckRegular returns an error unless path leads to a regular file, or to nothing yet.
func CheckRegular(path string) error {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return nil
	case err != nil:
		return err
	case info.Mode().IsRegular():
		return nil
	case info.IsDir():
		return errors.New("it is a folder: name a file in it")
	case info.Mode()&os.ModeSocket != 0:
		return errors.New("it is a socket, which cannot be opened as a file: name a regular file or a named pipe")
	}
	return errors.New("it is not a regular file any more: restart the process to write to a pipe or a device")
}
