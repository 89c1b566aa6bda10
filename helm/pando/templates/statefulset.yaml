{{- if include "pando.enabled" . -}}
{{- include "pando.guards" . -}}
{{- $stopDelay := .Values.stopDelaySeconds | int -}}
{{- if and (kindIs "invalid" .Values.stopDelaySeconds) (.Values.init).enabled -}}
{{- $stopDelay = 20 -}}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "pando.fullname" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "pando.labels" . | nindent 4 }}
  annotations:
    pando/initial-replicas: {{ .Values.initialReplicas | quote }}
    pando/volume: {{ include "pando.volume" . | quote }}
    {{- with (.Values.restore).from }}
    pando/restored-from: {{ sha256sum . | quote }}
    {{- end }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "pando.fullname" . }}-peers
  # The initial servers must all run to form an ensemble. Updates still restart one pod at a time.
  podManagementPolicy: Parallel
  # Pod N is server N.
  ordinals:
    start: {{ include "pando.firstId" . }}
  selector:
    matchLabels: {{- include "pando.serverLabels" . | nindent 6 }}
  # `kubectl scale` must not delete the data of members.
  persistentVolumeClaimRetentionPolicy:
    whenScaled: Retain
    whenDeleted: Retain
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: {{- include "pando.serverLabels" . | nindent 10 }}
        {{- with .Values.persistence.annotations }}
        annotations: {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClassName }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size | quote }}
  # Nothing in the template may depend on `replicas`: otherwise, scaling would restart all pods.
  template:
    metadata:
      labels: {{- include "pando.podLabels" (list . "server") | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- with include "pando.serviceAccount" . }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      automountServiceAccountToken: {{ (.Values.serviceAccount).automountToken | default false }}
      # A Service named "pando" would set variables with the same prefix as those of pandod.
      enableServiceLinks: false
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "pando.serverAffinity" . | fromYaml }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpread }}
      topologySpreadConstraints:
        {{- range . }}
        - topologyKey: {{ .topologyKey | quote }}
          whenUnsatisfiable: {{ .whenUnsatisfiable }}
          maxSkew: {{ .maxSkew | default 1 }}
          {{- with .minDomains }}
          minDomains: {{ . }}
          {{- end }}
          # Otherwise a node that takes no server, such as the control plane, limits all others to one.
          nodeTaintsPolicy: {{ .nodeTaintsPolicy | default "Honor" }}
          labelSelector:
            matchLabels: {{- include "pando.serverLabels" $ | nindent 14 }}
        {{- end }}
      {{- end }}
      # After stopDelaySeconds, preStop takes up to 20 s, and pandod up to 10 s to stop.
      terminationGracePeriodSeconds: {{ add 45 $stopDelay }}
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- with .Values.initContainers }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: pandod
          image: {{ include "pando.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/bin/sh, -euc]
          args:
            - |
              {{- include "pando.script" (list . "files/start.sh" 14) }}
            {{- /* As variables, these two would also make `pando` in the pod use TLS. */}}
            {{- $certificate := list "--tls-cert=/etc/pando/tls/tls.crt" "--tls-key=/etc/pando/tls/tls.key" }}
            {{- with concat (.Values.tls.optional | default false | ternary $certificate list) (.Values.extraArgs | default list) }}
            - start
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env: {{- include "pando.serverEnv" . | nindent 12 }}
          {{- with .Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: client
              containerPort: 7400
            - name: peer
              containerPort: 7401
            - name: http
              containerPort: 7402
            {{- if .Values.zookeeper.enabled }}
            - name: zookeeper
              containerPort: {{ include "pando.zookeeperPort" . }}
            {{- end }}
          # A server loads its whole tree before it responds to /healthz. It has ten minutes for that.
          startupProbe:
            httpGet:
              path: /healthz
              port: http
              {{- if include "pando.hasTls" . }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          # Does not depend on the other servers: restarting a server that has no leader would not help. A repair
          # starts the server again inside its container, where the startup probe is over.
          livenessProbe:
            httpGet:
              path: /healthz?allow-starting
              port: http
              {{- if include "pando.hasTls" . }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
            # A server that does not respond does not stop cleanly either.
            terminationGracePeriodSeconds: 5
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              {{- if include "pando.hasTls" . }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          lifecycle:
            preStop:
              exec:
                command:
                  - /bin/sh
                  - -uc
                  - |
                    {{- with $stopDelay }}
                    sleep {{ . }}
                    {{- end }}
                    {{- include "pando.script" (list . "files/pre-stop.sh" 20) }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- toYaml .Values.containerSecurityContext | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/pando
            {{- with include "pando.cliMounts" . | trim }}
            {{- . | nindent 12 }}
            {{- end }}
            {{- with include "pando.saslMounts" . | trim }}
            {{- . | nindent 12 }}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with .Values.sidecars }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with concat (include "pando.cliVolumes" (dict "Values" .Values "Release" .Release "withWithdrawals" true) | fromYamlArray) (include "pando.saslVolumes" . | fromYamlArray) (.Values.extraVolumes | default list) }}
      volumes: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
