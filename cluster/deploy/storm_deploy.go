package deploy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
)

// successors are today's instance types for those of storm-deploy's time, which can't run current images.
var successors = map[string]string{
	"t1.micro": "t3.micro", "m1.small": "t3.small", "m1.medium": "t3.medium", "m1.large": "m6i.large", "m1.xlarge": "m6i.xlarge",
	"c1.medium": "c6i.large", "c1.xlarge": "c6i.2xlarge", "m2.xlarge": "r6i.large", "m2.2xlarge": "r6i.xlarge", "m2.4xlarge": "r6i.2xlarge",
	"m3.medium": "t3.medium", "m3.large": "m6i.large", "m3.xlarge": "m6i.xlarge", "m3.2xlarge": "m6i.2xlarge",
}

// translation turns the keys of storm-deploy's clusters.yaml into those of ec2. Values keep their lines.
type translation struct {
	ec2    *value
	region string
	notes  gstorm.Problems
	wrong  *problems
}

// fromStormDeploy rewrites a file that has keys of storm-deploy, and returns notes on those that have no meaning here. gstorm's own keys stay.
func fromStormDeploy(root *value, wrong *problems) gstorm.Problems {
	theirs := func(e entry) bool { return strings.Contains(e.key, ".") }
	if root == nil || root.child("ec2") != nil || !slices.ContainsFunc(root.entries, func(e entry) bool {
		return strings.HasPrefix(e.key, "nimbus.") || strings.HasPrefix(e.key, "supervisor.")
	}) {
		return nil
	}
	t := translation{ec2: &value{at: root.entries[0].at, entries: []entry{}}, wrong: wrong}
	for _, e := range root.entries {
		if theirs(e) && e.value != nil {
			t.translate(e)
		}
	}
	at := t.ec2.at
	if t.ec2.child("voters").child("type") == nil {
		t.ec2.set(scalar(at, "t3.small"), "voters", "type")
	}
	t.notef(at, "three voters take the place of Nimbus and ZooKeeper")
	root.entries = slices.DeleteFunc(root.entries, theirs)
	root.set(t.ec2, "ec2")
	if root.child("install") == nil {
		root.set(&value{at: at, items: []value{*scalar(at, "ruby"), *scalar(at, "python"), *scalar(at, "javascript")}}, "install")
	}
	return t.notes
}

func (t *translation) translate(e entry) {
	role, key, _ := strings.Cut(e.key, ".")
	group := map[string]string{"nimbus": "voters", "supervisor": "workers"}[role]
	switch {
	case role == "zookeeper":
		t.notef(e.at, "%s is ignored: gstorm needs no ZooKeeper", e.key)
	case group != "" && key == "image":
		t.image(e, group)
	case group != "" && key == "hardware":
		if today := successors[e.value.text]; today != "" {
			t.notef(e.at, "%s: %s takes the place of %s, which is of an earlier generation", e.key, today, e.value.text)
			e.value = scalar(e.at, today)
		}
		t.ec2.set(e.value, group, "type")
	case e.key == "supervisor.count":
		t.ec2.set(e.value, group, "count")
	case e.key == "supervisor.spot.price":
		t.ec2.set(e.value, group, "spot")
	case e.key == "supervisor.slots":
		t.ec2.set(e.value, group, "agent", "slots")
	case e.key == "nimbus.spot.price":
		t.notef(e.at, "%s is ignored: voters are never spot instances", e.key)
	default:
		t.notef(e.at, "%s is ignored: it has no meaning in gstorm", e.key)
	}
}

// image reads REGION/AMI.
func (t *translation) image(e entry, group string) {
	region, id, found := strings.Cut(e.value.string(t.wrong, e.key, ""), "/")
	switch {
	case !found:
		t.wrong.addf(e.at, "%s is %s: expected REGION/AMI, as in us-east-1/ami-0123456789abcdef0", e.key, e.value.kind())
		return
	case t.region == "":
		t.region = region
		t.ec2.set(scalar(e.at, region), "region")
	case t.region != region:
		t.wrong.addf(e.at, "%s is in %s, but another image is in %s: a cluster has one region", e.key, region, t.region)
	}
	if len(id) == len("ami-01234567") { // EC2 has given out only longer IDs since 2018
		t.notef(e.at, "%s: a current Debian takes the place of %s, which is from 2018 or earlier", e.key, id)
		return
	}
	t.ec2.set(scalar(e.at, id), group, "image")
}

func (t *translation) notef(at gstorm.Position, format string, args ...any) {
	t.notes = append(t.notes, gstorm.Problem{Severity: gstorm.Warning, At: at, Message: fmt.Sprintf(format, args...)})
}

func scalar(at gstorm.Position, text string) *value { return &value{at: at, text: text, scalar: true} }

// child returns the value of a key, or nil.
func (v *value) child(key string) *value {
	if v == nil {
		return nil
	}
	if i := slices.IndexFunc(v.entries, func(e entry) bool { return e.key == key }); i >= 0 {
		return v.entries[i].value
	}
	return nil
}

// set adds a value below some keys, and creates the mappings that are missing.
func (v *value) set(to *value, keys ...string) {
	if len(keys) == 1 {
		v.entries = append(v.entries, entry{keys[0], to.at, to})
		return
	}
	if v.child(keys[0]) == nil {
		v.set(&value{at: to.at, entries: []entry{}}, keys[0])
	}
	v.child(keys[0]).set(to, keys[1:]...)
}
