package views_test

import "testing"

func TestACollectionReadsAsOneValue(t *testing.T) {
	s := newStore(t)
	s.commit(`cart gstorm.list.items ["ann",10] "c"`, `cart gstorm.list.items ["ann",9] "b"`, `cart gstorm.list.items ["ann",8] "a"`, `cart value ["ann"] 3`,
		`all gstorm.map.n [0] {"z":1}`, `all gstorm.map.n [1] {"a":{}}`)
	get := serve(t, s)
	for path, want := range map[string]string{
		"/views/cart": `{"keys":[["ann"]],"rows":[{"user":"ann","items":["a","b","c"],"n":3}]}`,
		"/views/all":  `{"n":{"z":1,"a":{}}}`,
	} {
		if got := get(path); got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
}
