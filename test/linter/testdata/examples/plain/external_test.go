package plain_test

func forgotten() {} // want unused
