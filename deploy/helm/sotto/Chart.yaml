apiVersion: v2
name: sotto
description: A cluster of Sotto video meeting servers, with their services
type: application
version: 0.2.0
appVersion: 0.1.0-dev
kubeVersion: ">=1.27.0-0"
home: https://github.com/sotto-edge/sotto
