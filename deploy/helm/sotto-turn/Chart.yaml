apiVersion: v2
name: sotto-turn
description: A TURN relay that forwards in the kernel
type: application
version: 1.3.0
appVersion: 1.3.0
kubeVersion: ">=1.27.0-0"
home: https://github.com/sotto-edge/sotto
