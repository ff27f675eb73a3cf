# faulty -> sink, where the spout faulty does what FAULT says, and beside it, with nothing in common but gstorm,
# other -> bystander.
name: spouts
config:
  topology.max.spout.pending: ${ENV-PENDING}
  topology.message.timeout.secs: ${ENV-TIMEOUT}
spouts:
  - id: faulty
    className: FluxShellSpout
    constructorArgs: [[python3, faulty_spout.py], [number, pad]]
    configMethods:
      - {name: addComponentConfig, args: [topology.subprocess.timeout.secs, "${ENV-SILENCE}"]}
  - {id: other, className: FluxShellSpout, constructorArgs: [[ruby, --disable-gems, other.rb], [number]]}
bolts:
  - {id: sink, className: FluxShellBolt, constructorArgs: [[ruby, --disable-gems, sink.rb], []]}
  - {id: bystander, className: FluxShellBolt, constructorArgs: [[python3, bystander.py], []]}
streams:
  - {from: faulty, to: sink, grouping: {type: SHUFFLE}}
  - {from: other, to: bystander, grouping: {type: SHUFFLE}}
