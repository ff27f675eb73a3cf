package main

import "strconv"

const kafkaOurs, kafkaQuix, kafkaBytewax = "Kafka to Kafka", "Quix Streams, Kafka to Kafka", "bytewax, Kafka to Kafka"

// kafkaSides returns the sides of kafkaRows. The slower engines get fewer messages.
func kafkaSides() []side {
	job := func(name, peer, need string, messages int, engine func(k *kit) []string) side {
		return side{name: name, peer: peer, needs: []string{"python3", kafka, need}, long: true, command: func(k *kit, _ times) (invocation, error) {
			argv := []string{k.built(kafka), "-jars", k.libraries + "/kafka/lib", "-messages", strconv.Itoa(messages)}
			return invocation{argv: append(argv, engine(k)...)}, nil
		}}
	}
	python := func(name, peer string) side {
		return job(name, peer, peer, 500_000, func(k *kit) []string {
			return []string{k.libraries + "/" + peer + "/bin/python", "bench/peers/" + peer + "/totals.py", "{brokers}", "{state}"}
		})
	}
	ours := job(kafkaOurs, gstorm, gstorm, 2_000_000, func(k *kit) []string {
		return []string{k.built(gstorm), "run", "--state", "{state}", k.components + "/totals.py", "--", "{brokers}"}
	})
	return []side{ours, python(kafkaQuix, quix), python(kafkaBytewax, bytewax)}
}

// kafkaRows returns the comparisons of a function in Python with state, which reads JSON from Kafka and writes JSON to Kafka.
func kafkaRows() []row {
	const name, versus = "Kafka to Kafka, Python with state", "the faster of Quix Streams and bytewax"
	theirs := []string{kafkaQuix, kafkaBytewax}
	return []row{
		{name, versus, figure{name: "messages/s", of: throughput.of}, kafkaOurs, theirs, 3, 0},
		{name, versus, figure{name: "messages/s of a core", of: efficiency.of}, kafkaOurs, theirs, 0, 0},
	}
}
