package operations

import (
	"reflect"
	"testing"

	"github.com/gstorm/gstorm/internal/service/standing"
)

// A page that follows thousands of queries gets only those that have done something.
func TestNewsOfQueries(t *testing.T) {
	known := map[string]string{}
	listed := func(tuples uint64, names ...string) *QueryList {
		list := &QueryList{}
		for _, name := range names {
			list.Queries = append(list.Queries, ListedQuery{standing.Query{Name: name}, &standing.Status{Name: name}})
		}
		list.Queries[0].Status.Tuples = tuples
		return list
	}
	for i, c := range []struct {
		list *QueryList
		news []string
		gone []string
	}{
		{listed(0, "a", "b", "c"), []string{"a", "b", "c"}, nil},
		{listed(0, "a", "b", "c"), nil, nil},
		{listed(7, "a", "b", "c"), []string{"a"}, nil},
		{listed(7, "a", "c", "d"), []string{"d"}, []string{"b"}},
	} {
		news, err := queryNews(known, c.list)
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, q := range news.Queries {
			names = append(names, q.Name)
		}
		if !reflect.DeepEqual(names, c.news) || !reflect.DeepEqual(news.Gone, c.gone) {
			t.Errorf("%d: new are %v, gone are %v", i, names, news.Gone)
		}
	}
}
