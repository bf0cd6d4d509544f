package oncelog

// #include <oncelog/c.h>
import "C"

import (
	"strings"
	"unsafe"
)

// Settings has the names listed in docs/c-api.md#configuration. An unknown name is an error.
type Settings map[string]string

// checkText rejects strings that C would shorten.
func checkText(texts ...string) error {
	for _, text := range texts {
		if strings.Contains(text, "\x00") {
			return newError(ErrInvalidArgument, "%q contains a NUL byte", text)
		}
	}
	return nil
}

// cText returns a C string in Go memory, for use as an argument.
func cText(text string) *C.char {
	return (*C.char)(unsafe.Pointer(&append([]byte(text), 0)[0]))
}

// useWithSettings is handle.use for a C function that takes a configuration.
func useWithSettings[P any](h *handle[P], settings Settings, call func(P, *C.oncelog_config) error) error {
	return settings.use(func(config *C.oncelog_config) error {
		return h.use(func(raw P) error { return call(raw, config) })
	})
}

func (s Settings) use(call func(*C.oncelog_config) error) error {
	var config *C.oncelog_config
	if err := check(C.oncelog_config_new(&config)); err != nil {
		return err
	}
	defer C.oncelog_config_free(config)
	for name, value := range s {
		if err := checkText(name, value); err != nil {
			return err
		}
		if err := check(C.oncelog_config_set(config, cText(name), cText(value))); err != nil {
			return err
		}
	}
	return call(config)
}
