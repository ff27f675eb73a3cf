//go:build linux

package ec2

import (
	"debug/elf"
	"encoding/binary"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// In these tests no instance boots, so an up that has created all resources ends with this.
const noMembers = "still waiting for"

const example = `name: words
ec2:
  region: us-east-1
  voters:  {count: 3, type: t4g.small}
  workers: {count: 2, max: 10, type: c7g.xlarge, spot: 0.10}
install: [ruby, python]
binary: program
`

// withoutMachines returns a cloud with a small program for arm64.
func withoutMachines(t *testing.T) *cloud {
	c := newCloud(t)
	header := elf.Header64{Ident: [16]byte{0x7f, 'E', 'L', 'F', 2, 1, 1}, Machine: uint16(elf.EM_AARCH64), Version: 1}
	c.write("program", string(must(binary.Append(nil, binary.LittleEndian, header))))
	c.write("cluster.yaml", example)
	return c
}

// kill runs a command, and kills it when AWS has carried out its nth call that changes something. It reports whether there was such a call. A kill
// at a call that only reads leaves the same state as a kill at the change before it.
func (c *cloud) kill(n int, args ...string) bool {
	cmd := c.gstorm(args...)
	var calls atomic.Int64
	started := make(chan struct{})
	c.setFault(func(made *call, pass func() *answer) *answer {
		a := pass()
		if <-started; made.changes() && calls.Add(1) == int64(n) {
			_ = cmd.Process.Kill()
		}
		return a
	})
	defer c.setFault(nil)
	if err := cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	close(started)
	_ = cmd.Wait()
	return calls.Load() >= int64(n)
}

func (c *cloud) create() {
	c.t.Helper()
	if said, _ := c.run("deploy", "up", "--wait", "1ms"); !strings.Contains(said, noMembers) {
		c.t.Fatal(said)
	}
}

func TestUpAndDownContinueAfterAKillAtAnyCall(t *testing.T) {
	c := withoutMachines(t)
	c.direct("ec2", "CreateKeyPair", "KeyName", "gstorm-other")
	c.direct("ec2", "RunInstances", "ImageId", "ami-0000000000000a001", "InstanceType", "t3.nano", "MinCount", "1", "MaxCount", "1")
	others := c.resources()
	c.create()
	whole := c.resources()
	t.Log(strings.Join(whole, "\n"))
	c.must("deploy", "down")
	n := 1
	for ; ; n++ {
		killed := c.kill(n, "deploy", "up", "--wait", "1ms")
		c.create()
		if all := c.resources(); !slices.Equal(all, whole) {
			t.Fatalf("after a kill of up at call %d: %q", n, all)
		}
		killed = c.kill(n, "deploy", "down") || killed
		if said, err := c.run("deploy", "down"); err != nil || !slices.Equal(c.resources(), others) {
			t.Fatalf("after a kill of down at call %d: %v, %q\n%s", n, err, c.resources(), said)
		}
		if !killed {
			break
		}
	}
	if n < 15 {
		t.Errorf("there were only %d calls", n)
	}
	c.checkCalls()
}

func TestThrottlingLostResponsesAndDelaysChangeNothing(t *testing.T) {
	c := withoutMachines(t)
	c.create()
	whole := c.resources()
	c.must("deploy", "down")
	var mu sync.Mutex
	attempts := map[string]int{}
	c.setFault(func(made *call, pass func() *answer) *answer {
		mu.Lock()
		defer mu.Unlock()
		same := made.Method + made.URL + made.Form
		switch attempts[same]++; {
		case attempts[same] == 1 && made.Service == "ec2" && !made.changes():
			return refusal(http.StatusServiceUnavailable, "RequestLimitExceeded", "Request limit exceeded.")
		case attempts[same] == 1 && made.Service == "iam" && !made.changes():
			return refusal(http.StatusBadRequest, "Throttling", "Rate exceeded")
		case attempts[same] == 1 && made.Action == "autoscaling:CreateAutoScalingGroup":
			return refusal(http.StatusBadRequest, "ValidationError", "Invalid IAM Instance Profile name")
		case attempts[same] == 1 && made.Action == "ec2:DeleteSecurityGroup":
			return refusal(http.StatusBadRequest, "DependencyViolation", "resource has a dependent object")
		case attempts[same] == 3 && made.Action == "ec2:DescribeSecurityGroups": // the first after its creation
			return answerOf(http.StatusOK, "<DescribeSecurityGroupsResponse><securityGroupInfo/></DescribeSecurityGroupsResponse>")
		case attempts[same] == 1 && made.changes(), attempts[same] == 2 && made.Action == "autoscaling:CreateAutoScalingGroup":
			pass()
			return refusal(http.StatusInternalServerError, "InternalError", "An internal error has occurred")
		}
		return nil
	})
	c.fails("deploy up --wait 20s", noMembers)
	if all := c.resources(); !slices.Equal(all, whole) {
		t.Errorf("there are %q", all)
	}
	if c.must("deploy", "down"); c.resources() != nil {
		t.Errorf("these are left: %q", c.resources())
	}
}

func TestMachinesAreSafeByDefault(t *testing.T) {
	c := withoutMachines(t)
	c.create()
	for _, group := range []string{"voters", "workers"} {
		template := c.direct("ec2", "DescribeLaunchTemplateVersions", "LaunchTemplateName", "gstorm-words-"+group)
		c.contains(template, "<httpTokens>required<", "<encrypted>true<", "<imageId>ami-0000000000000b001<")
		if strings.Contains(template, "<maxPrice>0.1<") != (group == "workers") {
			t.Errorf("the %s: %s", group, template)
		}
	}
	open := func() []string {
		return slices.DeleteFunc(c.resources(), func(r string) bool { return !strings.HasPrefix(r, "from ") && !strings.HasPrefix(r, "port ") })
	}
	if all := open(); !slices.Equal(all, []string{"from " + ownAddress + "/32", "from " + ownAddress + "/32", "port 22", "port 7760"}) {
		t.Errorf("open: %q", all)
	}
	// The user's own rule stays when the address changes.
	_, id, _ := strings.Cut(c.direct("ec2", "DescribeSecurityGroups", "Filter.1.Name", "group-name", "Filter.1.Value.1", "gstorm-words"), "<groupId>")
	id, _, _ = strings.Cut(id, "<")
	c.direct("ec2", "AuthorizeSecurityGroupIngress", "GroupId", id, "IpProtocol", "tcp", "FromPort", "8080", "ToPort", "8080", "CidrIp", "192.0.2.1/32")
	c.write("cluster.yaml", strings.Replace(example, "ec2:\n", "ec2:\n  allow: 203.0.113.9\n", 1))
	c.create()
	if all := open(); !slices.Equal(all, []string{"from 192.0.2.1/32", "from 203.0.113.9/32", "from 203.0.113.9/32", "port 22", "port 7760", "port 8080"}) {
		t.Errorf("open: %q", all)
	}
	c.checkCalls()
}

func TestErrorsHaveAWSsWordsTheLineAndWhatExists(t *testing.T) {
	c := withoutMachines(t)
	const nothing = "nothing of this cluster exists on AWS"
	edited := func(from, to string, want ...string) {
		t.Helper()
		c.write("cluster.yaml", strings.Replace(example, from, to, 1))
		c.fails("deploy up --wait 1s", want...)
		c.write("cluster.yaml", example)
	}
	refused := func(action string, a *answer, args string, want ...string) {
		t.Helper()
		c.setFault(func(made *call, _ func() *answer) *answer {
			if strings.HasSuffix(made.Action, action) {
				return a
			}
			return nil
		})
		c.fails(args, want...)
		c.setFault(nil)
	}
	edited("c7g.xlarge", "c7g.huge", "cluster.yaml:5", "InvalidInstanceType", "c7g.huge", nothing)
	edited("t4g.small", "t4g.small, image: ami-0000000000000ffff", "cluster.yaml:4", "InvalidAMIID.NotFound", nothing)
	edited("t4g.small", "t4g.small, image: ami-0000000000000a001", "cluster.yaml:4", "is for x86_64, but t4g.small is arm64", nothing)
	edited("t4g.small", "t3.small", "cluster.yaml:4", "GOARCH=amd64 go build", nothing)
	edited("binary:", "state: s3://missing/words\nbinary:", "cluster.yaml:7", "aws s3 mb s3://missing", nothing)
	edited("  region: us-east-1\n", "", "add region")
	refused("", refusal(http.StatusForbidden, "ExpiredToken", "The security token included in the request is expired"), "deploy up", "ExpiredToken: The security token")
	if all := c.resources(); all != nil {
		t.Fatalf("there are %q", all)
	}

	c.direct("ec2", "CreateKeyPair", "KeyName", "gstorm-words")
	c.fails("deploy up", "key pair gstorm-words: gstorm has not created this")
	if c.must("deploy", "down"); !slices.Equal(c.resources(), []string{"key gstorm-words"}) {
		t.Fatalf("there are %q", c.resources())
	}
	c.direct("ec2", "DeleteKeyPair", "KeyName", "gstorm-words")

	refused("iam:CreateRole", refusal(http.StatusForbidden, "AccessDenied", "User: me is not authorized to perform: iam:CreateRole"), "deploy up",
		"not authorized to perform: iam:CreateRole", "this exists in us-east-1 now", "bucket gstorm-words-")

	for line, message := range map[string]string{
		"cluster.yaml:5": "Could not launch Spot Instances. InsufficientInstanceCapacity - There is no Spot capacity available that matches your request.",
		"cluster.yaml:4": "You have requested more vCPU capacity than your current vCPU limit of 5 allows.",
	} {
		group := map[string]string{"cluster.yaml:5": "workers", "cluster.yaml:4": "voters"}[line]
		c.setFault(failedLaunches(group, message))
		c.fails("deploy up --wait 10s", line, message, "c7g.xlarge", "(costs money)", "gstorm deploy down removes it")
	}
	c.setFault(nil)
	edited("us-east-1", "eu-west-1", "cluster.yaml:3", "belongs to the cluster words of the account 123456789012 in us-east-1")
}

// failedLaunches lets a group have no instances, and a new failed activity at each request.
func failedLaunches(group, message string) fault {
	var attempts atomic.Int64
	return func(made *call, pass func() *answer) *answer {
		switch {
		case made.Action == "autoscaling:DescribeAutoScalingGroups":
			text := pass().Body.String()
			if before, after, found := strings.Cut(text, "<AutoScalingGroupName>gstorm-words-"+group); found {
				text = before + "<AutoScalingGroupName>gstorm-words-" + group + strings.Replace(after, "Instances>", "Hidden>", 2)
			}
			return answerOf(http.StatusOK, text)
		case made.Action == "autoscaling:DescribeScalingActivities" && strings.Contains(made.Form, group):
			return answerOf(http.StatusOK, fmt.Sprintf("<R><DescribeScalingActivitiesResult><Activities><member><ActivityId>%d</ActivityId><StatusCode>Failed</StatusCode>"+
				"<StatusMessage>%s</StatusMessage></member></Activities></DescribeScalingActivitiesResult></R>", attempts.Add(1), message))
		}
		return nil
	}
}

func TestDownKeepsOldMachinesWhoseStatusIsMissing(t *testing.T) {
	c := withoutMachines(t)
	c.create()
	whole := c.resources()
	c.setFault(func(made *call, pass func() *answer) *answer {
		if made.Action != "ec2:DescribeInstances" {
			return nil
		}
		return answerOf(http.StatusOK, regexp.MustCompile(`<launchTime>\d{4}-\d\d-\d\d`).ReplaceAllString(pass().Body.String(), "<launchTime>2020-01-01"))
	})
	c.fails("deploy down", "the cluster does not answer", "nothing was removed")
	if all := c.resources(); !slices.Equal(all, whole) {
		t.Errorf("there are %q", all)
	}
}

func TestAFileOfStormDeployIsReadAsItIs(t *testing.T) {
	c := withoutMachines(t)
	if err := os.Mkdir(filepath.Join(c.dir, "conf"), 0o755); err != nil {
		t.Fatal(err)
	}
	c.write("conf/clusters.yaml", "nimbus.image: \"eu-west-1/ami-0a1b2c3d\"  # old\r\nnimbus.hardware: \"m1.large\"\r\nsupervisor.count: 4\r\nsupervisor.hardware: \"c1.xlarge\"\r\n"+
		"supervisor.spot.price: 1.60\r\nzookeeper.count: 1\r\nbinary: ../program\r\n")
	program := must(os.ReadFile(c.dir + "/program"))
	binary.LittleEndian.PutUint16(program[18:], uint16(elf.EM_X86_64))
	c.write("program", string(program))
	c.fails("deploy up -f conf/clusters.yaml --wait 1ms", "clusters.yaml:6: zookeeper.count is ignored", "a current Debian takes the place of ami-0a1b2c3d",
		"c6i.2xlarge spot", noMembers, "this exists in eu-west-1 now", "3 × m6i.large", "4 × c6i.2xlarge")
	c.checkCalls()
}
