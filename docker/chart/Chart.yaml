# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: curlew
description: A coordination service that you talk to with curl
version: 0.7.0
kubeVersion: ">=1.27.0-0"
