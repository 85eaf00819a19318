apiVersion: v2
name: sotto
description: A cluster of Sotto video meeting servers, with their services
type: application
version: 1.3.0
appVersion: 1.3.0
kubeVersion: ">=1.27.0-0"
home: https://github.com/sotto-edge/sotto
