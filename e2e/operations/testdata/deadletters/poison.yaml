name: poison
config: {gstorm.retry.max: 3}
spouts: [{id: numbers, className: org.apache.storm.flux.wrappers.spouts.FluxShellSpout, constructorArgs: [[python3, spout.py], [n, text]], parallelism: 1}]
bolts: [{id: work, className: org.apache.storm.flux.wrappers.bolts.FluxShellBolt, constructorArgs: [[python3, bolt.py], [n]], parallelism: 1}]
streams: [{from: numbers, to: work, grouping: {type: SHUFFLE}}]
