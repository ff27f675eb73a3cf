# feed -> faulty -> sink, where the bolt faulty does what FAULT says, and beside it, with nothing in common but gstorm,
# other -> bystander.
name: bolts
config:
  topology.max.spout.pending: ${ENV-PENDING}
  topology.message.timeout.secs: ${ENV-TIMEOUT}
spouts:
  - {id: feed, className: FluxShellSpout, constructorArgs: [[python3, feed.py], [number, pad]]}
  - {id: other, className: FluxShellSpout, constructorArgs: [[ruby, --disable-gems, other.rb], [number]]}
bolts:
  - id: faulty
    className: FluxShellBolt
    constructorArgs: [[python3, faulty.py], [number, pad]]
    configMethods:
      - {name: addComponentConfig, args: [topology.subprocess.timeout.secs, "${ENV-SILENCE}"]}
      - {name: addComponentConfig, args: [gstorm.start.timeout.secs, "${ENV-START}"]}
      - {name: addComponentConfig, args: [topology.executor.receive.buffer.size, "${ENV-BUFFER}"]}
  - {id: sink, className: FluxShellBolt, constructorArgs: [[ruby, --disable-gems, sink.rb], []]}
  - {id: bystander, className: FluxShellBolt, constructorArgs: [[python3, bystander.py], []]}
streams:
  - {from: feed, to: faulty, grouping: {type: SHUFFLE}}
  - {from: faulty, to: sink, grouping: {type: SHUFFLE}}
  - {from: other, to: bystander, grouping: {type: SHUFFLE}}
