quorum:
  device:
    model: net
    model_options: [{name: host, value: node3}, {name: algorithm, value: ffsplit}]
