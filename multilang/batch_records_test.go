package multilang

import (
	"strings"
	"testing"
)

// messagesOf describes the messages of a batch with some members.
func messagesOf(members string) string {
	return readAll(strings.NewReader(`{"command":"batch",`+members+`,"acks":[1]}`+"\nend\n"), true)
}

func TestARecordIsThePutThatItStandsFor(t *testing.T) {
	const shapes = `"shapes":[["n"],["sums","count","é\""]],`
	for record, put := range map[string]string{
		`[0,"u1",7]`:                      `["n",["u1"],7]`,
		`[0,[],null]`:                     `["n",[]]`,
		`[ 0 , null , [1] ]`:              `["n",[null],[1]]`,
		`[1,["eu",1],-2.5,null]`:          `["sums",["eu",1],{"count":-2.5,"é\"":null}]`,
		`[1,"ü",{"__decimal":"1"},"a\n"]`: `["sums",["ü"],{"count":{"__decimal":"1"},"é\"":"a\n"}]`,
	} {
		between := func(put string) string { return `"puts":[["n",["a"],1],` + put + `,["n",["b"]]]` }
		if got, want := messagesOf(shapes+between(record)), messagesOf(between(put)); got != want {
			t.Errorf("%s gives\n%s\nand not\n%s", record, got, want)
		}
	}
}

func TestABatchWithARecordThatFitsNoShapeIsRefused(t *testing.T) {
	for _, members := range []string{
		`"puts":[[0,"k",1]]`,
		`"shapes":[["n"]],"puts":[[1,"k",1]]`,
		`"shapes":[["n"]],"puts":[[0.5,"k",1]]`,
		`"shapes":[["n"]],"puts":[[0,"k"]]`,
		`"shapes":[["n","a"]],"puts":[[0,"k",1,2]]`,
		`"shapes":[[]],"puts":[[0,"k",1]]`,
		`"shapes":[["n",1]],"puts":[[0,"k",1]]`,
		`"shapes":["n"],"puts":[[0,"k",1]]`,
	} {
		if got := messagesOf(members); !strings.Contains(got, errBatchShape.Error()) {
			t.Errorf("%s gives %s", members, got)
		}
	}
}
