apiVersion: v2
name: sotto
description: A cluster of Sotto video meeting servers, with their services
type: application
version: 0.7.2
appVersion: 0.7.2
kubeVersion: ">=1.27.0-0"
home: https://github.com/sotto-edge/sotto
